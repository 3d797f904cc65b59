"""Runs Python programs one after the other in this process, so that they share its JVMs.

Each line of the input is a JSON list: the file for what the program prints, the program, and its arguments.
"""

import json
import runpy
import sys
import traceback
from contextlib import redirect_stdout
from pathlib import Path

for line in sys.stdin:
    printed, *sys.argv = json.loads(line)
    unfinished = Path(f"{printed}.part")
    with unfinished.open("w") as output, redirect_stdout(output):
        try:
            runpy.run_path(sys.argv[0], run_name="__main__")
        except BaseException:
            traceback.print_exc(file=output)
    unfinished.rename(printed)
