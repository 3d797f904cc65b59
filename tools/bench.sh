#!/bin/bash
# bench.sh [--long] [JMH ARGUMENTS]
# Runs the engine's JMH benchmarks, compares questdb_sf.sender with the released client, and counts the lanes' table
# queries. The default is a smoke run of about two minutes; use --long for reliable numbers.
# Writes jmh.json, arrow.json and looks.json to build/bench. Prints tables of ratios, then one JSON line.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

length="-f 1 -wi 2 -i 3 -w 500ms -r 500ms"
rounds=7
if [ "${1:-}" = --long ]; then
  length="-f 3 -wi 3 -i 5 -w 2 -r 2"
  rounds=25
  shift
fi
mkdir -p build/bench
say "bench: $length $*"
run_gradle -q :questdb-sf-standalone:jar :questdb-sf-testserver:assemble :questdb-sf-bench:jmh \
  "-PjmhArgs=$length -foe true -prof gc -rf json -rff $REPO/build/bench/jmh.json $*" >build/bench/jmh.log ||
  { tail -40 build/bench/jmh.log >&2; die "JMH failed: see build/bench/jmh.log"; }
say "bench: $rounds rounds of Arrow tables and the released client's rows"
QUESTDB_SF_STANDALONE_JAR=$(ls jvm/standalone/build/libs/questdb-sf-standalone-*.jar | grep -v -e sources -e javadoc | tail -1) \
  PYTHONPATH="$REPO" .venv/bin/python tools/arrow_bench.py --rounds "$rounds" --out build/bench/arrow.json >/dev/null
say "bench: table queries of 64 lanes against one lane"
run_gradle -q :questdb-sf-bench:looks | grep '^{' >build/bench/looks.json
exec .venv/bin/python tools/bench_report.py build/bench/jmh.json build/bench/arrow.json build/bench/looks.json
