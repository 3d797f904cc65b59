# Sourced by the Makefile's scripts. Finds the JDK and Gradle, and configures pip for quiet, repeatable runs.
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

export PIP_ROOT_USER_ACTION=ignore PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1

GRADLE_VERSION=$(sed -n 's/^distributionUrl=.*gradle-\(.*\)-bin.zip/\1/p' "$REPO/gradle/wrapper/gradle-wrapper.properties")
WRAPPER_CACHE=${GRADLE_USER_HOME:-$HOME/.gradle}/wrapper/dists/gradle-$GRADLE_VERSION-bin

# Prints the wrapper if it has its Gradle, or else a Gradle of the same major version that is on the path.
find_gradle() {
  if compgen -G "$WRAPPER_CACHE/*/*.ok" >/dev/null; then
    printf '%s' "$REPO/gradlew"
  else
    [[ $(gradle --version 2>/dev/null) == *"Gradle ${GRADLE_VERSION%%.*}."* ]] && command -v gradle
  fi
}

run_gradle() {
  local gradle
  gradle=$(find_gradle) ||
    die "this needs Gradle $GRADLE_VERSION: run \`make setup\` where it can be downloaded, or put it or micromamba on the path"
  "$gradle" --console=plain "$@"
}
