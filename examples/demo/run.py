"""Runs the demo of ``questdb-sf demo`` with the flights of 2013.

``SERVER=real`` selects a QuestDB of your own in place of the trial server. A gateway then holds back the frames
before the kill, and ``rows_received`` is null.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import flights

from questdb_sf._trial import demo
from tests.harness import servers
from tests.harness.gateway import Gateway


class OwnServer:
    """The selected QuestDB, behind a gateway."""

    def __init__(self, directory: Path) -> None:
        self._server = servers.new_server(directory)
        self._gateway = Gateway(self._server)
        self._gateway.open()
        self.addr = self._gateway.addr

    def start(self) -> None:
        """Starts the server, and lets frames reach it."""
        self._gateway.swallows_frames = False
        self._server.start()

    def pause(self) -> None:
        """Loses the frames that are sent from now on."""
        self._gateway.swallows_frames = True

    def kill(self) -> None:
        """Sends SIGKILL."""
        self._server.kill()

    def stop(self) -> None:
        """Ends the server cleanly."""
        self._server.stop()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keep", action="store_true", help="keep the database and source files")
    keep = parser.parse_args().keep
    server = demo.local_server if servers.scriptable() else OwnServer
    sys.exit(demo.main(flights.load, server, keep))
