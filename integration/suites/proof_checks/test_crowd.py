"""The count of connections that ``make crowd`` samples."""

import socket
import struct
from collections import deque
from concurrent.futures import ThreadPoolExecutor

from integration.proofs.crowd.sockets import open_at_once


def test_a_connection_and_its_replacement_count_once():
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as pool:
        address = listener.getsockname()

        def connect():
            return socket.create_connection(address), listener.accept()[0]

        def close_oldest():
            for end in reversed(held.popleft()):
                # A reset leaves no port in TIME_WAIT for the other tests.
                end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                end.close()

        held = deque(connect() for _ in range(12))
        try:
            assert open_at_once(address[1]) == 12
            for _ in range(15):
                sample = pool.submit(open_at_once, address[1])
                while not sample.done():
                    close_oldest()
                    held.append(connect())
                assert sample.result() <= 12
        finally:
            while held:
                close_oldest()
