"""The gateway does to its traffic what other tests rely on."""

import socket
import time

import requests

from tests.harness.gateway import Gateway
from tests.harness.waiting import PATIENCE_SECONDS


def test_requests_are_logged_refused_and_delayed(server):
    with Gateway(server, round_trip=0.02) as gateway, requests.Session() as session:
        session.trust_env = False
        gateway.status = lambda request: 503 if request.endswith("2") else None
        began = time.monotonic()
        answers = [session.get(f"http://{gateway.addr}/exec?query=SELECT+{n}") for n in (1, 2, 3)]
        assert time.monotonic() - began >= 4 * gateway.round_trip
    assert [answer.status_code for answer in answers] == [200, 503, 200]
    assert answers[2].json()["dataset"] == [[3]]
    assert gateway.requests == [f"GET /exec?query=SELECT {n}" for n in (1, 2, 3)]


def test_a_silent_connection_is_closed(server):
    with Gateway(server, idle_limit=0.01) as gateway:
        host, port = gateway.addr.split(":")
        with socket.create_connection((host, int(port)), PATIENCE_SECONDS) as silent:
            assert silent.recv(1) == b""
