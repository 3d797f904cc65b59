# PYTHON_ARGCOMPLETE_OK
"""Runs the command for ``python -m questdb_sf.cli``."""

import sys

from questdb_sf.cli import main

sys.exit(main())
