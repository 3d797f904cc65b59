"""Builds the package's jars for ``pip install``, with a JDK and either Maven or Gradle.

Every build starts from the sources in an empty folder, so that nothing of an earlier build gets in. Maven only resolves
libraries: javac compiles, and FatJar.java packs, as it does for Gradle.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from string import Template

REPO = Path(__file__).resolve().parents[2]
NAMES = ("bundle", "standalone", "testserver")
"""The jars in the package."""

_QUICK = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
_LIST = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:list"
_COMPILE_AGAINST = (
    "net.java.dev.jna:jna:${jnaVersion} org.hdrhistogram:HdrHistogram:${hdrHistogramVersion} "
    "io.netty:netty-codec-http:${nettyVersion} io.netty:netty-handler:${nettyVersion} "
    "io.netty:netty-handler-proxy:${nettyVersion} "
    "org.slf4j:slf4j-api:${slf4jVersion} org.questdb:questdb:${questdbVersion} "
    "org.apache.spark:spark-sql_${scalaBinary}:${sparkVersion}"
)
_NOT_OF_SPARK = (
    "org.rocksdb:* org.apache.hadoop:hadoop-client-runtime io.netty:* org.apache.arrow:* org.apache.avro:* "
    "org.apache.orc:* org.apache.parquet:* org.apache.hive:* org.apache.curator:* org.apache.zookeeper:* "
    "org.apache.ivy:* org.apache.logging.log4j:* org.apache.datasketches:* org.apache.commons:* "
    "org.glassfish.jersey.core:* org.glassfish.jersey.containers:* org.glassfish.jersey.inject:* "
    "org.fusesource.leveldbjni:* org.xerial.snappy:* com.google.crypto.tink:*"
)
"""Dependencies of Spark that javac does not need. They are most of the download."""


def _properties(file: str) -> dict[str, str]:
    text = (REPO / file).read_text(encoding="utf-8")
    return dict(re.findall(r"^([\w.]+)=(.*)$", text, re.MULTILINE))


SETTINGS = _properties("gradle.properties") | _properties("tools/jars/jars.properties")


def file_name(name: str) -> str:
    """The file name of one of :data:`NAMES`."""
    return f"questdb-sf-{name}-{SETTINGS['version']}{SETTINGS.get(f'{name}.suffix', '')}.jar"


def gradle_jar(name: str, repository: Path = REPO) -> Path:
    """Where Gradle puts one of :data:`NAMES`."""
    return repository / f"jvm/{name}/build/libs" / file_name(name)


def build(work: Path) -> list[Path]:
    """Builds the jars below the empty folder ``work``. Exits with one sentence if a tool is missing."""
    jdk = _jdk()
    # Maven first: every version can resolve libraries, while a Gradle must fit the JDK.
    if maven := shutil.which("mvn"):
        return _with_maven(maven, jdk, work)
    if gradle := shutil.which("gradle"):
        return _with_gradle(gradle, jdk, work)
    raise _needs("Maven or Gradle, and neither mvn nor gradle is on the path: install one of them")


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
        found = dict(re.findall(r"(java\.[\w.]+) = (.*\S)", os.fsdecode(said)))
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


def _with_gradle(gradle: str, jdk: Path, work: Path) -> list[Path]:
    inputs = ("*.gradle", "gradle.properties", "LICENSE", "NOTICE", "jvm/*/build.gradle")
    folders = ("tools/gradle", "tools/jars", "jvm/*/src/main")
    for pattern in (*inputs, *(f"{folder}/**/*" for folder in folders)):
        for source in filter(Path.is_file, REPO.glob(pattern)):
            copy = work / source.relative_to(REPO)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source, copy)
    _run("Gradle", [gradle, "-q", "--no-daemon", "-PnoLint", "fatJar"], jdk, work)
    return [gradle_jar(name, work) for name in NAMES]


def _with_maven(maven: str, jdk: Path, work: Path) -> list[Path]:
    wanted = {name: SETTINGS[f"{name}.libraries"] for name in (*NAMES, "packer")}
    libraries = _resolve(maven, jdk, work, {**wanted, "compile": _COMPILE_AGAINST})
    classes = {module: work / "classes" / module for module in ("engine", "spark", "testserver")}
    class_path = os.pathsep.join([str(classes["engine"]), *libraries["compile"].values()])
    for module, target in classes.items():
        _compile(module, target, class_path, jdk)
    packer = [f"{jdk}/bin/java", *_QUICK, "-cp", os.pathsep.join(libraries["packer"].values())]
    for name in NAMES:
        parts = [f"own={classes[module]}" for module in SETTINGS[f"{name}.modules"].split()]
        parts += [f"{library}={jar}" for library, jar in libraries[name].items()]
        arguments = [str(REPO / "tools/jars/FatJar.java"), str(REPO), name, file_name(name)]
        _run("packing", [*packer, *arguments, *parts], jdk, work)
    return [work / file_name(name) for name in NAMES]


def _resolve(
    maven: str, jdk: Path, work: Path, wanted: Mapping[str, str]
) -> dict[str, dict[str, str]]:
    """Resolves lists of libraries in one run of Maven. Returns for each list the jars by their coordinates."""
    modules = "".join(f"<module>{name}</module>" for name in wanted)
    _write_pom(work, "all", f"<packaging>pom</packaging><modules>{modules}</modules>")
    for name, listed in wanted.items():
        dependencies = "".join(map(_dependency, Template(listed).substitute(SETTINGS).split()))
        _write_pom(work / name, name, f"<dependencies>{dependencies}</dependencies>")
    options = [
        "-DincludeScope=runtime",
        "-DoutputAbsoluteArtifactFilename",
        "-DoutputFile=jars.txt",
    ]
    _run("Maven", [maven, "-B", "-q", _LIST, "-DoutputEncoding=UTF-8", *options], jdk, work)
    line = re.compile(r"(\S+?:\S+?):jar:(\S+?):(?:compile|runtime):(.+\.jar)")
    return {
        name: {
            f"{library}:{version}": jar
            for library, version, jar in line.findall((work / name / "jars.txt").read_text("utf-8"))
        }
        for name in wanted
    }


def _write_pom(folder: Path, name: str, body: str) -> None:
    folder.mkdir(exist_ok=True)
    head = f"<modelVersion>4.0.0</modelVersion>{_coordinates(f'build:{name}:0')}"
    (folder / "pom.xml").write_text(f"<project>{head}{body}</project>", encoding="utf-8")


def _dependency(library: str) -> str:
    unwanted = _NOT_OF_SPARK.split() if library.startswith("org.apache.spark:") else []
    exclusions = "".join(f"<exclusion>{_coordinates(one)}</exclusion>" for one in unwanted)
    return f"<dependency>{_coordinates(library)}<exclusions>{exclusions}</exclusions></dependency>"


def _coordinates(library: str) -> str:
    parts = zip(("groupId", "artifactId", "version"), library.split(":"), strict=False)
    return "".join(f"<{tag}>{value}</{tag}>" for tag, value in parts)


def _compile(module: str, target: Path, class_path: str, jdk: Path) -> None:
    """Does what Gradle's ``classes`` does."""
    main = REPO / f"jvm/{module}/src/main"
    target.mkdir(parents=True)
    for resource in filter(Path.is_file, main.glob("resources/**/*")):
        content = resource.read_bytes()
        if resource.name == "version.txt":
            content = Template(content.decode()).substitute(SETTINGS).encode()
        copy = target / resource.relative_to(main / "resources")
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
    sources = target.with_suffix(".txt")
    names = sorted(file.relative_to(main).as_posix() for file in main.glob("java/**/*.java"))
    sources.write_text("\n".join(names), encoding="utf-8")
    options = [f"-J{option}" for option in _QUICK]
    options += ["-g", "-proc:none", "-encoding", "UTF-8", "--release", SETTINGS["javaRelease"]]
    options += ["-cp", class_path, "-d", str(target)]
    _run("javac", [jdk / "bin/javac", *options, f"@{sources}"], jdk, main)
