# Sourced by the Makefile's scripts. Finds the JDK and configures Gradle and pip for quiet, repeatable runs.
REPO=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
export REPO

say() { printf '%s\n' "$*" >&2; }
die() { say "error: $*"; exit 1; }

# Prints the home of a JDK of at least 17: JAVA_HOME, the one on the path, or the lowest one installed.
find_jdk() {
  local home version
  for home in "${JAVA_HOME:-}" "$(readlink -f "$(command -v javac || true)" | sed 's,/bin/javac$,,')" \
    $(ls -d /usr/lib/jvm/*17* /usr/lib/jvm/*2[0-9]* 2>/dev/null); do
    [ -n "$home" ] && [ -x "$home/bin/javac" ] || continue
    version=$("$home/bin/javac" -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')
    [ "${version:-0}" -ge 17 ] && { printf '%s' "$home"; return 0; }
  done
  return 1
}

if jdk=$(find_jdk); then
  export JAVA_HOME=$jdk PATH="$jdk/bin:$PATH"
fi
unset jdk

# Set JVM arguments here: in gradle.properties they would make Gradle fork a second JVM.
# A build is too short for the optimizing compiler to pay off.
export GRADLE_OPTS=${GRADLE_OPTS:--Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=256m}
export PIP_ROOT_USER_ACTION=ignore PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1

# Filters out the Java version that Debian's start script prints on every call. pipefail preserves Gradle's status.
run_gradle() {
  {
    gradle --console=plain "$@" 2>&1 >&3 3>&- |
      { grep --line-buffered -v -e '^openjdk version' -e '^OpenJDK ' -e '^Picked up ' || true; } >&2
  } 3>&1
}
