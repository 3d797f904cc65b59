"""PySpark's worker daemon, loaded from the installed package.

Spark puts ``pyspark.zip`` and a jar first on a worker's path. Python cannot cache bytecode in them, and reads their
directories again for every task.
"""

import runpy
import sys

if __name__ == "__main__":
    for archive in [entry for entry in sys.path if entry.endswith((".zip", ".jar"))]:
        sys.path.remove(archive)
        sys.path_importer_cache.pop(archive, None)
    runpy.run_module("pyspark.daemon", run_name="__main__")
