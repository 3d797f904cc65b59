#!/bin/bash
# Formats the sources in place with google-java-format and ruff.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

run_gradle -q formatJava
.venv/bin/python tools/python_lint.py --fix
