"""Runs Python programs one after the other in one process, so that they share its JVMs."""

import runpy
import sys
import traceback
from contextlib import redirect_stdout
from pathlib import Path


class Interpreter:
    """Runs in the driver."""

    def run(self, program: str, *arguments: str) -> str:
        """Returns what the program prints, and the traceback if it fails."""
        sys.argv = [program, *arguments]
        printed = Path("printed").absolute()
        with printed.open("w") as output, redirect_stdout(output):
            try:
                runpy.run_path(program, run_name="__main__")
            except BaseException:
                traceback.print_exc(file=output)
        return printed.read_text()
