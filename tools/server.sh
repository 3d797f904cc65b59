#!/bin/bash
# server.sh [OPTION...]
# Runs the test server in the foreground on QUESTDB_ADDR (default localhost:9000), with its data in build/server.
# Options are passed to the server; see --help.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

version=$(sed -n 's/^version *= *//p' gradle.properties)
jar=jvm/testserver/build/libs/questdb-sf-testserver-$version-all.jar
[ -f "$jar" ] || tools/build.sh >/dev/null
addr=${QUESTDB_ADDR:-localhost:9000}
mkdir -p build/server
exec java -Xmx1g -jar "$jar" --host "${addr%:*}" --port "${addr##*:}" --root build/server "$@"
