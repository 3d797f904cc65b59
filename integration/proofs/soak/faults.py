"""The faults of a soak run. Each takes its choices from the dice, and says what it did.

A kill at a random moment would seldom meet a frame in flight. So the way to the server is blocked first, until frames
wait in a slot; the tasks of ``ack`` streams, which start at the same time, then wait too.
"""

from __future__ import annotations

import random
from collections.abc import Callable

from integration.proofs.soak.cluster import Cluster
from integration.proofs.soak.network import SERVER, VICTIM, WORKERS

_FRAMES_SECONDS = 60


def _last(cluster: Cluster, dice: random.Random) -> str:
    seconds = dice.randint(6, 20)
    cluster.wait(seconds)
    return f"for {seconds} s"


def _packet_loss(cluster: Cluster, dice: random.Random) -> str:
    host, percent = dice.choice((SERVER, SERVER, VICTIM)), dice.choice((10, 25, 40))
    cluster.network.cut(host, share=percent / 100)
    return f"{percent} % to and from {host} {_last(cluster, dice)}"


def _partition(cluster: Cluster, dice: random.Random) -> str:
    others = dice.choice([(), WORKERS, *((worker,) for worker in WORKERS)])
    cluster.network.cut(SERVER, *others)
    return f"the server from {' and '.join(others) or 'all'} {_last(cluster, dice)}"


def _drop_replies(cluster: Cluster) -> None:
    for worker in WORKERS:
        cluster.network.drop(SERVER, worker)


def _one_way_partition(cluster: Cluster, dice: random.Random) -> str:
    _drop_replies(cluster)
    return f"no worker hears the server {_last(cluster, dice)}"


def _isolation(cluster: Cluster, dice: random.Random) -> str:
    cluster.network.cut(VICTIM)
    return f"{VICTIM} from all {_last(cluster, dice)}"


def _worker_kill(cluster: Cluster, dice: random.Random) -> str:
    cluster.network.cut(VICTIM, SERVER)
    cluster.wait(_FRAMES_SECONDS, lambda: cluster.waiting(VICTIM))
    cluster.wait(dice.uniform(0, 5))
    cluster.network.kill(VICTIM)
    left = cluster.waiting(VICTIM)
    cluster.wait(dice.uniform(0, 5))
    cluster.start_worker(VICTIM)
    return f"{VICTIM} and its executor, with the only copy of {left} frames"


def _server_kill(cluster: Cluster, dice: random.Random) -> str:
    frozen = dice.random() < 0.5
    if frozen:
        cluster.server.pause()
    else:
        _drop_replies(cluster)
    cluster.wait(_FRAMES_SECONDS, cluster.waiting)
    cluster.wait(dice.uniform(0, 1))
    cluster.server.kill()
    cluster.wait(dice.uniform(0, 5))
    cluster.server.start()
    return "while it was frozen" if frozen else "while its replies were dropped"


FAULTS: dict[str, Callable[[Cluster, random.Random], str]] = {
    "packet loss": _packet_loss,
    "partition": _partition,
    "one-way partition": _one_way_partition,
    "isolation": _isolation,
    "worker kill": _worker_kill,
    "server kill": _server_kill,
}
"""Each returns with all processes started. The caller heals the network."""


def plan(seed: int, count: int) -> list[str]:
    """Returns the kinds of a run's faults, in shuffled rounds that have each kind once."""
    dice = random.Random(seed)
    kinds: list[str] = []
    while len(kinds) < count:
        kinds += dice.sample(list(FAULTS), len(FAULTS))
    return kinds[:count]
