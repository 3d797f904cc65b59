#!/bin/bash
# setup.sh [system] [maven] [gradle] [network] [browser] [python] [venv] [delta] [dbt] [spark VERSION | wheel VERSION]...
# Installs missing dependencies. Prints nothing if everything is up to date.
#   system         JDK 17 and Python's venv (apt), and the wrapper's Gradle or else Maven
#   maven, gradle  the system's Maven or Gradle, for the tests that install the package with each (apt)
#   network        iproute2 and iptables, for the soak and the clusters (apt)
#   browser        Chromium (apt), and Playwright in .venv
#   python         .venv, without its packages
#   venv           .venv: Spark 4.3, test tools, linters, the package itself (editable)
#   delta          build/venvs/4.2 with delta-spark, which accepts no later Spark
#   dbt            build/venvs/4.2 with dbt-spark
#   spark VERSION  build/venvs/VERSION: that pyspark version (3.5.0 3.5 4.0 4.1 4.2 4.3) and the test dependencies
#   wheel VERSION  installs the built wheel into build/venvs/VERSION
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$REPO"

apt_updated=
apt_install() {
  local root=(env)
  ! is_macos || die "install the equivalents of these Debian packages, for example with Homebrew: $*"
  command -v apt-get >/dev/null || die "apt-get not found: install the equivalents of these Debian packages: $*"
  if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || die "neither root nor sudo: install $* and run this again"
    root=(sudo)
  fi
  say "setup: apt-get install $*"
  mkdir -p build
  [ -n "$apt_updated" ] || "${root[@]}" apt-get -qq update
  apt_updated=1
  "${root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" \
    >build/apt.log 2>&1 || { tail -5 build/apt.log >&2; return 1; }
}

# Prints the path of a Python with venv support. Tries PYTHON, then 3.11 or later (for Spark 4.3), then 3.10.
find_python() {
  local p least names="python3 python3.13 python3.12 python3.11 python3.10"
  # Homebrew's python3 is the newest, for which the pinned packages may have no wheels.
  ! is_macos || names="${names#python3 } python3"
  [ -z "${PYTHON:-}" ] || { command -v "$PYTHON"; return; }
  for least in 11 10; do
    for p in $names; do
      "$p" -c "import sys, venv, ensurepip; sys.exit(sys.version_info < (3, $least))" 2>/dev/null || continue
      command -v "$p"
      return 0
    done
  done
  return 1
}

# The wrapper downloads its Gradle. Where it cannot, it gets the same version from conda-forge.
wrapper_gradle() {
  local slot prefix=build/conda-gradle
  mkdir -p build
  ./gradlew --version >build/wrapper.log 2>&1 && return 0
  command -v micromamba >/dev/null || return 1
  say "setup: Gradle $GRADLE_VERSION from conda-forge, because the wrapper cannot download it"
  slot=$(compgen -G "$WRAPPER_CACHE/*/" | head -n 1) # the failed attempt has made it
  [ -n "$slot" ] || return 1
  rm -rf "$prefix" "$slot/gradle-$GRADLE_VERSION"
  micromamba create -q -y -p "$REPO/$prefix" --override-channels -c conda-forge --no-deps "gradle=$GRADLE_VERSION" \
    >>build/wrapper.log 2>&1 &&
    mv "$prefix/share/gradle-$GRADLE_VERSION" "$slot" &&
    touch "$slot/gradle-$GRADLE_VERSION-bin.zip.ok"
}

system() {
  if ! find_jdk >/dev/null; then
    # Debian 13 no longer ships JDK 17. JDK 21 can target 17 and also runs Spark 4.
    apt_install openjdk-17-jdk-headless || apt_install openjdk-21-jdk-headless
    JAVA_HOME=$(find_jdk) || die "no JDK of at least 17 was found after the installation: set JAVA_HOME"
    export JAVA_HOME PATH="$JAVA_HOME/bin:$PATH"
  fi
  if ! find_gradle >/dev/null && ! wrapper_gradle; then
    say "setup: no Gradle $GRADLE_VERSION (see build/wrapper.log), so javac builds, and Java is not linted"
    command -v mvn >/dev/null || command -v gradle >/dev/null || apt_install maven
  fi
  find_python >/dev/null || apt_install python3 python3-venv
  find_python >/dev/null || die "no Python of at least 3.10 with venv was found: set PYTHON to one"
}

# fresh DIR STAMP: succeeds if DIR was built from the same inputs, Python version and checkout path.
stamp_of() { printf '%s\n' "$REPO" "$("$(find_python)" -V)" "$@" | checksum sha256; }
fresh() { [ -x "$1/bin/python" ] && [ "$(cat "$1/.made-from" 2>/dev/null)" = "$2" ]; }

empty_venv() { # DIR VENV-OPTIONS...
  "$1/bin/python" -c '' 2>/dev/null || { rm -rf "$1"; "$(find_python)" -m venv "$@"; }
}

make_venv() { # DIR PIP-ARGUMENTS...
  local dir=$1
  shift
  empty_venv .venv
  empty_venv "$dir" --without-pip
  rm -f "$dir/.made-from"
  tools/install.sh "$dir/bin/python" "$@"
}

main_venv() {
  local stamp
  stamp=$(stamp_of "$(cat tools/requirements.txt pyproject.toml gradle.properties)")
  fresh .venv "$stamp" && return 0
  say "setup: .venv (Spark 4.3, test tools, linters, questdb-sf)"
  make_venv .venv -r tools/requirements.txt
  # Gradle builds the jars later, and tools/package.py copies them in.
  QUESTDB_SF_PREBUILT=1 .venv/bin/python -m pip install -q --no-deps --no-build-isolation -e .
  echo "$stamp" >.venv/.made-from
}

spark_venv() {
  local version pin stamp dir
  case $1 in
    3.5.0) pin=3.5.0 ;;
    3.5) pin=3.5.9 ;;
    4.0) pin=4.0.5 ;;
    4.1) pin=4.1.4 ;;
    4.2) pin=4.2.0 ;;
    4.3) pin=4.3.0 ;;
    *) die "Spark $1 is not one of the tested versions: 3.5.0 3.5 4.0 4.1 4.2 4.3" ;;
  esac
  dir=build/venvs/$1
  stamp=$(stamp_of "$pin" "$(cat tools/requirements-spark.txt)")
  fresh "$dir" "$stamp" && return 0
  say "setup: $dir (pyspark $pin)"
  make_venv "$dir" "pyspark==$pin" -r tools/requirements-spark.txt
  echo "$stamp" >"$dir/.made-from"
}

# Force the reinstall, because a rebuilt wheel has the same version as the installed one.
install_wheel() {
  tools/install.sh "build/venvs/$1/bin/python" --no-deps --no-index --force-reinstall build/dist/*.whl
}

[ $# -gt 0 ] || set -- system venv
while [ $# -gt 0 ]; do
  case $1 in
    system) system ;;
    maven) command -v mvn >/dev/null || apt_install maven ;;
    gradle) command -v gradle >/dev/null || apt_install gradle ;;
    network) { command -v ip && command -v iptables; } >/dev/null || apt_install iproute2 iptables ;;
    browser)
      command -v chromium >/dev/null || apt_install chromium fonts-dejavu-core
      tools/install.sh .venv/bin/python -r tools/requirements-screenshots.txt
      ;;
    python) empty_venv .venv ;;
    venv) main_venv ;;
    delta) spark_venv 4.2; tools/install.sh build/venvs/4.2/bin/python pyspark==4.2.0 delta-spark==4.4.1 ;;
    dbt) spark_venv 4.2; tools/install.sh build/venvs/4.2/bin/python pyspark==4.2.0 dbt-spark==1.11.0 dbt-core==1.11.17 ;;
    spark) shift; spark_venv "${1:?spark needs a version}" ;;
    wheel) shift; install_wheel "${1:?wheel needs a version}" ;;
    *) die "unknown part $1: see the top of $0" ;;
  esac
  shift
done
