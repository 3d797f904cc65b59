#!/bin/bash
# setup.sh [system] [maven] [gradle] [network] [browser] [python] [venv] [delta] [dbt] [spark VERSION | wheel VERSION]...
# Installs missing dependencies. Prints nothing if everything is up to date.
#   system         JDK 25, and JDK 17 for Spark 3.5 (apt), and the wrapper's Gradle or else Maven
#   maven, gradle  the system's Maven or Gradle, for the tests that install the package with each (apt)
#   network        iproute2 and iptables, for the soak and the clusters (apt)
#   browser        Chromium (apt), and Playwright in .venv
#   python         .venv, without its packages
#   venv           .venv: Spark 4.3, test tools, linters, the package itself (editable)
#   delta          build/venvs/4.3 with delta-spark
#   dbt            build/venvs/4.3 with dbt-spark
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

NEWEST_PYTHON=$(cat .python-version)
OLDEST_PYTHON=3.11

# Prints the path of a Python of that version. A candidate may be a shim of pyenv that starts nothing.
find_python() { # VERSION
  local p
  for p in ${PYTHON:-} $(type -ap "python$1" python3) "${PYENV_ROOT:-$HOME/.pyenv}/versions/$1"*/bin/python3; do
    "$p" -c "import sys; sys.exit(not sys.version.startswith('$1.'))" 2>/dev/null && { command -v "$p"; return; }
  done
  return 1
}

python_of() { find_python "$1" || die "no Python $1 was found: install it, or set PYTHON to one"; }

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
    apt_install "openjdk-$BUILD_JAVA-jdk-headless" && JAVA_HOME=$(find_jdk) ||
      die "no JDK $BUILD_JAVA or later was found: install one, and set JAVA_HOME"
    export JAVA_HOME PATH="$JAVA_HOME/bin:$PATH"
  fi
  find_oldest_jdk >/dev/null || apt_install "openjdk-$OLDEST_JAVA-jdk-headless" ||
    say "setup: no JDK $OLDEST_JAVA, so the tests on Spark 3.5 cannot run"
  if ! find_gradle >/dev/null && ! wrapper_gradle; then
    say "setup: no Gradle $GRADLE_VERSION (see build/wrapper.log), so javac builds, and Java is not linted"
    command -v mvn >/dev/null || command -v gradle >/dev/null || apt_install maven
  fi
}

# fresh DIR STAMP: succeeds if DIR was built from the same inputs and checkout path.
stamp_of() { printf '%s\n' "$REPO" "$@" | checksum sha256; }
fresh() { [ -x "$1/bin/python" ] && [ "$(cat "$1/.made-from" 2>/dev/null)" = "$2" ]; }

empty_venv() { # PYTHON-VERSION DIR VENV-OPTIONS...
  local python
  [[ $("$2/bin/python" -V 2>/dev/null) != "Python $1."* ]] || return 0
  python=$(python_of "$1")
  shift
  rm -rf "$1"
  "$python" -m venv "$@"
}

make_venv() { # PYTHON-VERSION DIR PIP-ARGUMENTS...
  local dir=$2
  empty_venv "$NEWEST_PYTHON" .venv
  empty_venv "$1" "$dir" --without-pip
  shift 2
  rm -f "$dir/.made-from"
  tools/install.sh "$dir/bin/python" "$@"
}

main_venv() {
  local stamp
  stamp=$(stamp_of "$(cat .python-version tools/requirements.txt pyproject.toml gradle.properties)")
  fresh .venv "$stamp" && return 0
  say "setup: .venv (Spark 4.3, test tools, linters, questdb-sf)"
  make_venv "$NEWEST_PYTHON" .venv -r tools/requirements.txt
  # Gradle builds the jars later, and tools/package.py copies them in.
  QUESTDB_SF_PREBUILT=1 .venv/bin/python -m pip install -q --no-deps --no-build-isolation -e .
  echo "$stamp" >.venv/.made-from
}

spark_venv() {
  local pin stamp dir python=$NEWEST_PYTHON jdk=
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
  if [[ $1 < 4.2 ]]; then # These run neither on the newest Java nor on the newest Python.
    python=$OLDEST_PYTHON
    jdk=$(find_oldest_jdk) || die "Spark $1 needs JDK $OLDEST_JAVA: install it"
  fi
  stamp=$(stamp_of "$pin" "$python" "$jdk" "$(cat tools/requirements-spark.txt)")
  fresh "$dir" "$stamp" && return 0
  say "setup: $dir (pyspark $pin)"
  make_venv "$python" "$dir" "pyspark==$pin" -r tools/requirements-spark.txt
  # Python runs this line at its start, so every program of this environment gets that Java.
  [ -z "$jdk" ] || echo "import os; os.environ['JAVA_HOME'] = '$jdk'" >"$dir/lib/python$python/site-packages/java_home.pth"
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
    python) empty_venv "$NEWEST_PYTHON" .venv ;;
    venv) main_venv ;;
    delta) spark_venv 4.3; tools/install.sh build/venvs/4.3/bin/python delta-spark==4.5.0 ;;
    dbt) # Later releases need a parser that downloads its code from outside the package index.
      spark_venv 4.3
      tools/install.sh build/venvs/4.3/bin/python dbt-spark==1.11.1 dbt-core==1.12.0 dbt-core-experimental-parser==2.0.0a4
      ;;
    spark) shift; spark_venv "${1:?spark needs a version}" ;;
    wheel) shift; install_wheel "${1:?wheel needs a version}" ;;
    *) die "unknown part $1: see the top of $0" ;;
  esac
  shift
done
