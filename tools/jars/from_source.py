"""Builds without the wrapper's Gradle: for ``pip install``, and for ``make`` on a machine that cannot get it.

It needs a JDK, and Maven or any Gradle, which only resolves libraries. javac compiles, and FatJar.java packs, as it
does in the Gradle build. As a program it takes one step: ``jars``, ``test [CLASS...]`` or ``lint``.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from string import Template

REPO = Path(__file__).resolve().parents[2]
NAMES = ("bundle", "standalone", "testserver")
"""The jars in the package."""

_MODULES = ("engine", "tables", "testserver", "spark")
_QUICK = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
_JAVA_8 = ("-source", "8", "-target", "8")
_LIST = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:list"
_OF_ENGINE = (
    "net.java.dev.jna:jna:${jnaVersion} org.hdrhistogram:HdrHistogram:${hdrHistogramVersion} "
    "io.netty:netty-codec-http:${nettyVersion} io.netty:netty-handler:${nettyVersion} "
    "io.netty:netty-handler-proxy:${nettyVersion} com.fasterxml.jackson.core:jackson-core:${jacksonVersion} "
    "org.apache.commons:commons-text:${commonsTextVersion} "
    "org.slf4j:slf4j-api:${slf4jVersion} org.questdb:questdb:${questdbVersion}"
)
_SPARK = "org.apache.spark:spark-sql_${scalaBinary}:${sparkVersion}"
_OF_TESTS = (
    "org.junit.jupiter:junit-jupiter:${junitVersion} com.tngtech.archunit:archunit:${archunitVersion} "
    "org.junit.platform:junit-platform-console:${junitVersion}"
)
_NOT_OF_SPARK = (
    "org.rocksdb:* org.apache.hadoop:hadoop-client-runtime io.netty:* org.apache.arrow:* org.apache.avro:* "
    "org.apache.orc:* org.apache.parquet:* org.apache.hive:* org.apache.curator:* org.apache.zookeeper:* "
    "org.apache.ivy:* org.apache.logging.log4j:* org.apache.datasketches:* org.apache.commons:* "
    "org.glassfish.jersey.core:* org.glassfish.jersey.containers:* org.glassfish.jersey.inject:* "
    "org.fusesource.leveldbjni:* org.xerial.snappy:* com.google.crypto.tink:*"
)
"""Dependencies of Spark that javac does not need. They are most of the download."""
_GRADLE_SCRIPT = """
apply plugin: 'java'
repositories { mavenCentral() }
def list = tasks.create('list')
new groovy.json.JsonSlurper().parse(file('lists.json')).each { name, libraries ->
    def set = sourceSets.create(name)
    libraries.each { library, unwanted ->
        dependencies.add(set.implementationConfigurationName, library) {
            unwanted*.tokenize(':').each { id -> exclude group: id[0], module: id[1] }
        }
    }
    def jars = configurations[set.runtimeClasspathConfigurationName]
    def listing = file("$name/jars.txt")
    list.doLast {
        listing.setText(jars.resolvedConfiguration.resolvedArtifacts.collect {
            def id = it.moduleVersion.id
            "$id.group:$id.name:jar:${it.classifier ? it.classifier + ':' : ''}$id.version:runtime:$it.file"
        }.join('\\n'), 'UTF-8')
    }
}
"""
"""Lists the jars as Maven does. It runs on Debian's Gradle 4.4.1 and on current ones."""

_Lists = Mapping[str, Mapping[str, Sequence[str]]]
"""By name, some libraries, each with those of its dependencies that are left out."""


def _properties(file: str) -> dict[str, str]:
    text = (REPO / file).read_text(encoding="utf-8")
    return dict(re.findall(r"^([\w.]+)=(.*)$", text, re.MULTILINE))


SETTINGS = _properties("gradle.properties") | _properties("tools/jars/jars.properties")


def file_name(name: str) -> str:
    """The file name of one of :data:`NAMES`."""
    return f"questdb-sf-{name}-{SETTINGS['version']}{SETTINGS.get(f'{name}.suffix', '')}.jar"


def gradle_jar(name: str) -> Path:
    """Where Gradle puts one of :data:`NAMES`."""
    return REPO / f"jvm/{name}/build/libs" / file_name(name)


def build(work: Path) -> list[Path]:
    """Builds the jars below the empty folder ``work``. Exits with one sentence if a tool is missing."""
    jdk = _jdk()
    wanted = {name: SETTINGS[f"{name}.libraries"] for name in (*NAMES, "packer")}
    libraries = _resolve(jdk, work, {**wanted, "javac": f"{_OF_ENGINE} {_SPARK}"}, _NOT_OF_SPARK)
    classes = {module: work / "classes" / module for module in _MODULES}
    class_path: list[str | Path] = [classes["engine"], classes["tables"]]
    class_path += libraries["javac"].values()
    for module, target in classes.items():
        _compile(f"{module}/src/main", target, class_path, jdk)
    sources = [f"{name}.java" for name in SETTINGS["spark.forJava8"].split()]
    _run(
        "javac",
        [*_javac(jdk, classes["spark"], [classes["spark"], *class_path]), *_JAVA_8, *sources],
        jdk,
        REPO / "jvm/spark/src/main/java/org/questdbsf/spark",
    )
    packer = [str(jdk / "bin/java"), *_QUICK, "-cp", os.pathsep.join(libraries["packer"].values())]
    for name in NAMES:
        modules = SETTINGS[f"{name}.modules"].split()
        if "spark" in modules:
            modules.append("tables")  # Gradle packs it into the jar of spark.
        parts = [f"own={classes[module]}" for module in modules]
        parts += [f"{library}={jar}" for library, jar in libraries[name].items()]
        arguments = [str(REPO / "tools/jars/FatJar.java"), str(REPO), name, file_name(name)]
        _run("packing", [*packer, *arguments, *parts], jdk, work)
    return [work / file_name(name) for name in NAMES]


def _needs(what: str) -> SystemExit:
    return SystemExit(f"Building questdb-sf from source needs {what}.")


def _jdk() -> Path:
    """The first JDK that is new enough, of ``JAVA_HOME`` and the path."""
    least = int(SETTINGS["javaRelease"])
    folders = [f"{home}/bin"] if (home := os.environ.get("JAVA_HOME")) else []
    folders += [str(Path(tool).parent) for tool in map(shutil.which, ("javac", "java")) if tool]
    problems = []
    for java in filter(None, (shutil.which("java", path=folder) for folder in folders)):
        asked = [java, "-XshowSettings:properties", "-version"]
        said = subprocess.run(asked, capture_output=True, check=False).stderr
        found = dict(re.findall(r"(java\.[\w.]+) = (.*\S)", _decoded(said)))
        version = found.get("java.specification.version", "").removeprefix("1.")
        if not version.isdigit():
            problems.append(f"{java} does not run")
        elif int(version) < least:
            problems.append(f"{java} is Java {version}")
        elif not shutil.which("javac", path=f"{found['java.home']}/bin"):
            problems.append(f"{java} is a JRE without javac")
        else:
            return Path(found["java.home"])
    problem = problems[0] if problems else "there is no java in JAVA_HOME or on the path"
    raise _needs(f"a JDK {least} or later, and {problem}: install one and set JAVA_HOME to it")


def _decoded(output: bytes) -> str:
    """On Windows, Java prints names in the system's code page, which is seldom UTF-8."""
    return output.decode("mbcs", "replace") if os.name == "nt" else os.fsdecode(output)


def _run(what: str, command: Sequence[str | Path], jdk: Path, folder: Path) -> None:
    quick = " ".join(_QUICK)
    environment = {"MAVEN_OPTS": quick, "GRADLE_OPTS": f"-Xmx1g {quick}", **os.environ}
    done = subprocess.run(
        command,
        cwd=folder,
        env={**environment, "JAVA_HOME": str(jdk)},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    if done.returncode:
        output = done.stdout.decode(errors="replace").strip()
        raise SystemExit(f"{output}\nquestdb-sf was not built: {what} failed, as shown above.")


def _resolve(
    jdk: Path, work: Path, wanted: Mapping[str, str], not_of_spark: str = ""
) -> dict[str, dict[str, str]]:
    """Resolves lists of libraries in one run. Returns for each list the jars by their coordinates."""
    lists = {
        name: {
            library: not_of_spark.split() if library.startswith("org.apache.spark:") else []
            for library in Template(listed).substitute(SETTINGS).split()
        }
        for name, listed in wanted.items()
    }
    for name in lists:
        (work / name).mkdir(parents=True)
    # Maven first: every version can resolve libraries, while a Gradle must fit the JDK.
    if maven := shutil.which("mvn"):
        _with_maven(maven, jdk, work, lists)
    elif gradle := shutil.which("gradle"):
        _with_gradle(gradle, jdk, work, lists)
    else:
        raise _needs(
            "Maven or Gradle, and neither mvn nor gradle is on the path: install one of them"
        )
    line = re.compile(r"(\S+?:\S+?):jar:(\S+?):(?:compile|runtime):(.+\.jar)")
    return {
        name: {
            f"{library}:{version}": jar
            for library, version, jar in line.findall((work / name / "jars.txt").read_text("utf-8"))
        }
        for name in lists
    }


def _with_maven(maven: str, jdk: Path, work: Path, lists: _Lists) -> None:
    modules = "".join(f"<module>{name}</module>" for name in lists)
    _write_pom(work, "all", f"<packaging>pom</packaging><modules>{modules}</modules>")
    for name, libraries in lists.items():
        dependencies = "".join(_dependency(*library) for library in libraries.items())
        _write_pom(work / name, name, f"<dependencies>{dependencies}</dependencies>")
    options = [
        "-DincludeScope=runtime",
        "-DoutputAbsoluteArtifactFilename",
        "-DoutputFile=jars.txt",
    ]
    _run("Maven", [maven, "-B", "-q", _LIST, "-DoutputEncoding=UTF-8", *options], jdk, work)


def _write_pom(folder: Path, name: str, body: str) -> None:
    head = f"<modelVersion>4.0.0</modelVersion>{_coordinates(f'build:{name}:0')}"
    (folder / "pom.xml").write_text(f"<project>{head}{body}</project>", encoding="utf-8")


def _dependency(library: str, unwanted: Sequence[str]) -> str:
    exclusions = "".join(f"<exclusion>{_coordinates(one)}</exclusion>" for one in unwanted)
    return f"<dependency>{_coordinates(library)}<exclusions>{exclusions}</exclusions></dependency>"


def _coordinates(library: str) -> str:
    parts = zip(("groupId", "artifactId", "version"), library.split(":"), strict=False)
    return "".join(f"<{tag}>{value}</{tag}>" for tag, value in parts)


def _with_gradle(gradle: str, jdk: Path, work: Path, lists: _Lists) -> None:
    (work / "lists.json").write_text(json.dumps(lists), encoding="utf-8")
    (work / "settings.gradle").touch()
    (work / "build.gradle").write_text(_GRADLE_SCRIPT, encoding="utf-8")
    _run("Gradle", [gradle, "-q", "--no-daemon", "list"], jdk, work)


def _compile(sources: str, target: Path, class_path: Sequence[str | Path], jdk: Path) -> None:
    """Does what Gradle's ``classes`` does for a folder below ``jvm``."""
    folder = REPO / "jvm" / sources
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for resource in filter(Path.is_file, folder.glob("resources/**/*")):
        content = resource.read_bytes()
        if resource.name == "version.txt":
            content = Template(content.decode()).substitute(SETTINGS).encode()
        copy = target / resource.relative_to(folder / "resources")
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
    listing = target.with_suffix(".txt")
    names = sorted(file.relative_to(folder).as_posix() for file in folder.glob("java/**/*.java"))
    listing.write_text("\n".join(names), encoding="utf-8")
    release = ["--release", SETTINGS["javaRelease"]]
    _run("javac", [*_javac(jdk, target, class_path), *release, f"@{listing}"], jdk, folder)


def _javac(jdk: Path, target: Path, class_path: Sequence[str | Path]) -> list[str]:
    options = [*(f"-J{option}" for option in _QUICK), "-g", "-proc:none", "-encoding", "UTF-8"]
    options += ["-XDstringConcat=inline"]  # as in build.gradle
    options += ["-cp", os.pathsep.join(map(str, class_path)), "-d", str(target)]
    return [str(jdk / "bin/javac"), *options]


def _classes(module: str, source_set: str = "main") -> Path:
    """Where Gradle would put them, because some tests look there."""
    return REPO / f"jvm/{module}/build/classes/java/{source_set}"


def _jars_in_place(work: Path) -> int:
    for name, jar in zip(NAMES, build(work), strict=True):
        gradle_jar(name).parent.mkdir(parents=True, exist_ok=True)
        jar.replace(gradle_jar(name))
    for module in _MODULES:
        shutil.rmtree(_classes(module), ignore_errors=True)
        shutil.copytree(work / "classes" / module, _classes(module))
    return 0


def _test(work: Path, classes: Sequence[str]) -> int:
    """Does what Gradle's ``test`` does, after the step ``jars``. If classes are named, only those run."""
    jdk = _jdk()
    plain = f"{_OF_ENGINE} {_OF_TESTS} org.slf4j:slf4j-simple:${{slf4jVersion}}"
    wanted = {"engine": plain, "tables": plain, "spark": f"{_OF_ENGINE} {_OF_TESTS} {_SPARK}"}
    if classes:
        chosen = [rf"--include-classname={re.escape(name)}(\$.*)?" for name in classes]
    else:
        chosen = ["--fail-if-no-tests"]
    status = 0
    for module, libraries in _resolve(jdk, work, wanted).items():
        tests, results = _classes(module, "test"), REPO / f"jvm/{module}/build/test-results"
        own = (tests, _classes("engine", "test"), *map(_classes, _MODULES))
        class_path = [*map(str, dict.fromkeys(own)), *libraries.values()]
        _compile(f"{module}/src/test", tests, class_path, jdk)
        results.mkdir(exist_ok=True)
        properties = {
            "java.io.tmpdir": work / module,
            "org.slf4j.simpleLogger.logFile": results / "test-log.txt",
            "questdbsf.test.log": results / "test-log.txt",
            "log4j2.configurationFile": REPO / "tools/gradle/log4j2-test.properties",
            "questdbsf.testserver.noConsole": "true",
        }
        command = [str(jdk / "bin/java"), f"@{REPO}/tools/gradle/test-jvm.options"]
        command += [f"-D{name}={value}" for name, value in properties.items()]
        command += [
            "-cp",
            os.pathsep.join(class_path),
            "org.junit.platform.console.ConsoleLauncher",
        ]
        command += ["execute", "--details=summary", "--exclude-tag=nightly", *chosen]
        command += [f"--scan-classpath={tests}", f"--reports-dir={results}/test"]
        status |= subprocess.run(command, cwd=REPO / "jvm" / module, check=False).returncode
    return status


def _lint(work: Path) -> int:
    print("Java is not linted, because that needs Gradle 9.")
    return 0


if __name__ == "__main__":
    (REPO / "build").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=REPO / "build") as temporary:
        steps: dict[str, Callable[[Path], int]] = {
            "jars": _jars_in_place,
            "test": lambda work: _test(work, sys.argv[2:]),
            "lint": _lint,
        }
        sys.exit(steps[sys.argv[1]](Path(temporary)))
