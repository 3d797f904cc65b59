"""Runs the engine's commands in separate JVMs, so that the CLI can reach a server without JPype.

The connect string is passed in the environment, because every user of the host can read a command line.
"""

from __future__ import annotations

import importlib.util
import json
import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from questdb_sf import _platform
from questdb_sf._engine import jar, locales
from questdb_sf._text import shown
from questdb_sf.errors import ConfigError, ErrorCode, SetupError

CONNECT_STRING_VARIABLE = "QDB_CLIENT_CONF"
FROM_ENVIRONMENT = "-"
"""Server argument that takes the connect string from the environment."""

# The engine prints a final report; its log would only repeat it.
_QUIET = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"
_SILENT = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"
# No report says that texts were padded.
_PADDING = "-Dorg.slf4j.simpleLogger.log.org.questdbsf.admission.ColumnRules=warn"
_FAST_START = "-XX:TieredStopAtLevel=1"
_NOISE = re.compile(r"\s+(at |\.\.\. )|(NOTE: )?Picked up |WARNING: ")
"""Stack frames and the JVM's own notes, whose options may hold a secret."""
_LOOPBACK = re.compile(r"(?i)(localhost|\[::1]|127(\.\d{1,3}){3})([:/]|$)")
_CREDENTIAL = re.compile(r"(?i)\s*(pass|password|token)=")
_CAUSE_LINES = 4
_JNA_BYTES = 1 << 20
_MAX_CONNECT_STRING = 1 << 16


def connect_string(server: str, options: Sequence[str] = ()) -> str:
    """Turns a server argument (``host:port``, a connect string, or ``-``) into a connect string.

    :param options: further settings for that server, as ``key=value``
    """
    if server != FROM_ENVIRONMENT:
        if re.match(r"[^\[/:]*::|[^;]*addr=", server):
            return server
        address = server.strip().rstrip(";")
        _refuse_clear_credentials(*address.split(";"), *options)
        scheme = "wss" if address.lower().startswith(("https://", "wss://")) else "ws"
        return f"{scheme}::addr={address};"
    found = os.environ.get(CONNECT_STRING_VARIABLE)
    if not found:
        raise ConfigError(
            ErrorCode.CONFIG_MISSING,
            f"{CONNECT_STRING_VARIABLE} is not set; put a connect string into it, for example ws::addr=host:9000;",
        )
    return found


def _refuse_clear_credentials(address: str, *settings: str) -> None:
    """The engine would take the scheme that a bare address gets for the user's choice."""
    is_remote = not all(_LOOPBACK.match(host.strip()) for host in address.split(","))
    if is_remote and "://" not in address and any(map(_CREDENTIAL.match, settings)):
        raise ConfigError(
            ErrorCode.CONFIG_MISSING,
            "the server's address has no scheme, so the credentials would be sent unencrypted. Put wss::addr= "
            "before the address. If the server has no TLS and you trust the network, put ws::addr= there.",
        )


def java() -> Path:
    """Finds ``java`` in ``JAVA_HOME``, or else on the path."""
    home = os.environ.get("JAVA_HOME")
    found = shutil.which("java", path=f"{home}/bin") if home else None
    found = found or shutil.which("java")
    if found is None:
        raise SetupError(
            ErrorCode.JAVA_MISSING, "cannot find java: install Java 17 or later, or set JAVA_HOME"
        )
    return Path(found)


def java_command(*words: str) -> list[str]:
    """The command that runs Java. One that is too old gets as far as naming the version of the classes."""
    return [str(java()), "-XX:+IgnoreUnrecognizedVMOptions", *jar.NATIVE_ACCESS, *words]


def start_verify(server: str) -> subprocess.Popen[bytes]:
    """Starts ``org.questdbsf.verify.VerifyCommand``, which describes its input and its output."""
    program = _main_class("org.questdbsf.verify.VerifyCommand")
    return subprocess.Popen(
        [locales.encoded(word) for word in java_command(_SILENT, *program)],
        bufsize=0,
        env=_environment(server),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    )


def drain(
    slot: Path,
    server: str | None,
    any_target: bool,
    *,
    dead_letters: bool = False,
    timestamp_unit: str | None = None,
) -> tuple[int, dict[str, Any]]:
    """Drains a slot; progress goes to standard error. Returns the exit status and the last report."""
    command = [*_room_for_jna(), "-jar", str(jar.jar_path()), "drain", str(slot)]
    command += ["--any-target"] if any_target else []
    command += ["--dead-letters"] if dead_letters else []
    command += ["--timestamp-unit", timestamp_unit] if timestamp_unit else []
    result = _run(command, server, silent=False)
    return result.returncode, _report(result)


def _room_for_jna() -> list[str]:
    """JNA unpacks its library into the user's cache, which may be on the full disk that a drain is to free."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path(os.environ.get("HOME", "/"), ".cache"))
    nearest = next((path for path in (cache, *cache.parents) if os.access(path, os.F_OK)), cache)
    if _takes_library(nearest):
        return []
    others = (os.environ.get("TMPDIR"), "/tmp", os.environ.get("XDG_RUNTIME_DIR"), "/dev/shm")
    return [f"-Djna.tmpdir={other}" for other in others if other and _takes_library(Path(other))][
        :1
    ]


def _takes_library(directory: Path) -> bool:
    if not hasattr(os, "statvfs") or not os.access(directory, os.W_OK):
        return False
    found = os.statvfs(directory)
    return found.f_bavail * found.f_frsize >= _JNA_BYTES and not found.f_flag & getattr(
        os, "ST_NOEXEC", 0
    )


def repair(slot: Path, plan: Mapping[str, Any]) -> dict[str, Any]:
    """Applies a plan through ``org.questdbsf.command.RepairCommand``, which describes it. Returns the report."""
    command = [*_main_class("org.questdbsf.command.RepairCommand"), str(slot)]
    return _report(_run(command, None, lines=[json.dumps(plan)]))


def check(server: str, *tables: str, features: bool = False) -> dict[str, Any]:
    """What ``org.questdbsf.command.CheckCommand`` reports of servers and tables.

    :param features: whether to try the read connection and the server's functions too
    """
    arguments = ("--features", *tables) if features else tables
    return _ask(str(jar.jar_path()), "org.questdbsf.command.CheckCommand", arguments, server)


def start_sql(server: str) -> subprocess.Popen[bytes]:
    """Starts ``org.questdbsf.statement.SqlCommand``, which describes its input and its output."""
    return start("org.questdbsf.statement.SqlCommand", server, _FAST_START)


def _ask(classes: str, program: str, arguments: Sequence[str], server: str) -> dict[str, Any]:
    """Runs a program whose arguments are the user's text, which a command line of Windows would change."""
    options = [_FAST_START, "-cp", classes]
    if not _platform.WINDOWS:
        return _report(_run([*options, program, *arguments], server))
    command = [*options, "org.questdbsf.command.Launcher", program]
    return _report(_run(command, server, lines=[json.dumps(arguments)]))


def _main_class(name: str) -> list[str]:
    return [_FAST_START, "-cp", str(jar.jar_path()), name]


def check_schema(server: str, table: str, schema: Path, options: Sequence[str]) -> dict[str, Any]:
    """The same with the columns of a DataFrame; takes Spark's classes from pyspark or ``SPARK_HOME``."""
    from questdb_sf.spark import jar_path

    classes = os.pathsep.join([str(jar_path()), str(spark_jars() / "*")])
    program = "org.questdbsf.spark.command.SchemaReport"
    return _ask(classes, program, [table, str(schema), *options], server)


def spark_jars() -> Path:
    """Finds Spark's jars in ``SPARK_HOME``, or else in the installed pyspark."""
    home = os.environ.get("SPARK_HOME")
    if home is None:
        spec = importlib.util.find_spec("pyspark")
        home = str(Path(spec.origin).parent) if spec and spec.origin else None
    if home is None or not (Path(home) / "jars").is_dir():
        raise SetupError(
            ErrorCode.PACKAGE_MISSING,
            "--schema needs Spark's classes: pip install 'pyspark>=3.5,<5', or set SPARK_HOME",
        )
    return Path(home) / "jars"


def start(program: str, server: str, *flags: str) -> subprocess.Popen[bytes]:
    """Starts a program that answers requests until its input ends."""
    # A JVM that has lost a thread for lack of memory might never answer.
    options = [*flags, _SILENT, _PADDING, "-XX:+ExitOnOutOfMemoryError", "-cp", str(jar.jar_path())]
    return subprocess.Popen(
        [locales.encoded(word) for word in java_command(*options, program)],
        env=_environment(server),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )


def _run(
    command: Sequence[str], server: str | None, silent: bool = True, lines: Sequence[str] = ()
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [locales.encoded(word) for word in java_command(_QUIET, _PADDING, *command)],
        env=_environment(server),
        input="\n".join(lines) if lines else None,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE if silent else None,
        text=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    )


def _environment(server: str | None) -> dict[Any, Any]:
    if len(server or os.environ.get(CONNECT_STRING_VARIABLE, "")) > _MAX_CONNECT_STRING:
        # The operating system may refuse such a variable before the engine can.
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"the connect string is longer than the limit of {_MAX_CONNECT_STRING} characters",
        )
    changes = locales.VARIABLES | ({} if server is None else {CONNECT_STRING_VARIABLE: server})
    if not os.supports_bytes_environ:
        return {**os.environ, **changes}
    return {**os.environb, **{name.encode(): locales.encoded(v) for name, v in changes.items()}}


def _report(result: subprocess.CompletedProcess[str]) -> dict[str, Any]:
    """The last line of standard output."""
    lines = result.stdout.strip().split("\n")
    try:
        report: dict[str, Any] = json.loads(lines[-1])
    except (IndexError, ValueError) as error:
        said = [*(result.stderr or "").splitlines(), *lines]
        raise SetupError(ErrorCode.JAVA_MISSING, describe_exit(result.returncode, said)) from error
    return report


def describe_exit(status: int, output: Sequence[str]) -> str:
    """Says why a JVM has ended without an answer, by the lines that it has printed."""
    said = [line.strip() for line in output if line.strip() and not _NOISE.match(line)]
    cause = shown.message("; ".join(said[:_CAUSE_LINES])) or "no output"
    advice = ""
    if "OutOfMemoryError" in cause:
        advice = "; give Java more memory, as with JAVA_TOOL_OPTIONS=-Xmx1g"
    elif "UnsupportedClassVersionError" in cause:
        advice = "; Java 17 or later is needed"
    return f"the engine process exited with status {status} and no report: {cause}{advice}"
