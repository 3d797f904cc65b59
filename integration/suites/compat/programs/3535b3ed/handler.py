"""A bad value beside an error handler: handler.py CONNECT_STRING. Never adapt it to a later release."""

import sys

from questdb_sf import DataError, Micros, Sender

with Sender(sys.argv[1], on_error=lambda event: print(event.policy)) as sender:
    try:
        sender.row("bytes", columns={"n": 300}, at=Micros(1))
    except DataError as error:
        print(error.code.value)
    sender.drain(60)
