"""Runs the demo of ``questdb-sf demo`` with the flights of 2013.

``SERVER=real`` selects a QuestDB of your own in place of the local server. The demo freezes it before the kill, and
``rows_received`` is null.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import flights

from questdb_sf._trial import demo
from tests.harness import servers

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keep", action="store_true", help="keep the database and source files")
    keep = parser.parse_args().keep
    server = demo.local_server if servers.scriptable() else servers.new_server
    sys.exit(demo.main(flights.load, server, keep))
