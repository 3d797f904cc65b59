#!/bin/bash
# install.sh PYTHON PIP-ARGUMENTS...
# Installs packages into the virtual environment of PYTHON. Needs .venv, which may be empty.
# Prefers uv, which links files from its cache: a second, where pip unpacks Spark for half a minute.
set -euo pipefail
. "$(dirname "$0")/env.sh"
python=$1
shift

pip() { "$REPO/.venv/bin/python" -m pip -q "$@"; }
uv() { "$REPO/.venv/bin/uv" pip install -q --python "$python" "$@"; }

# uv does not read pip's settings, so it must not bypass a configured index or proxy.
if ! [[ $("$REPO/.venv/bin/python" -m pip config list) =~ index|proxy ]]; then
  if [ -x "$REPO/.venv/bin/uv" ] || pip install uv==0.14.1; then
    # Versions are pinned, so what the cache holds needs no second download.
    if uv --offline "$@" 2>/dev/null || uv "$@"; then
      exit 0
    fi
  fi
  say "setup: uv failed; trying pip"
fi
pip install 'pip>=22.3' # for --python
# Most installed modules are never imported, and compiling them takes longer than the installation itself.
pip --python "$python" install --no-compile --use-pep517 "$@"
