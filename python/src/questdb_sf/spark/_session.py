"""The session: how the jar and the plugin get on it, and how the JVM behind it is reached."""

from __future__ import annotations

import os
import re
import secrets
import shlex
import shutil
import warnings
from functools import lru_cache, partial, reduce
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from questdb_sf import __version__, _platform
from questdb_sf._engine import hadoop
from questdb_sf._engine.jar import MIN_JAVA, mismatch, packaged
from questdb_sf.errors import ErrorCode, SetupError, UseError
from questdb_sf.spark import _jars
from questdb_sf.spark._failures import shorten_errors
from questdb_sf.spark._options import has_literal_secret, without_pass

if TYPE_CHECKING:
    from collections.abc import Mapping

    from pyspark.sql import SparkSession

FORMAT = "questdb-sf"
"""The name for ``format(...)``."""

PLUGIN = "org.questdbsf.spark.SfPlugin"
"""What :func:`configure` adds to ``spark.plugins``."""

_EXTENSION = "org.questdbsf.spark.QuestDbExtensions"
_CATALOG = "org.questdbsf.spark.QuestDbCatalog"
_COORDINATES = "org.questdbsf:questdb-sf-bundle"
_NAMESPACE = "spark.metrics.namespace"
_SPARK = ((3, 5), (5, 0))
_SPARK_RANGE = "3.5 to 4.3"
_ADVICE = (
    "remove that jar (check $SPARK_HOME/jars, spark.jars and spark.jars.packages) and add the matching one with "
    f"configure(SparkSession.builder) or --packages {_COORDINATES}:{__version__}"
)


def jar_path() -> Path:
    """The connector's jar for this version. It supports Spark 3.5 to 4.3.

    Raises :class:`~questdb_sf.errors.SetupError` (``JAR_MISSING``) if the installation has lost it.

    Example::

        print(f"spark-submit --jars {jar_path()} job.py")
    """
    return packaged("bundle")


def configure(
    builder: SparkSession.Builder,
    *,
    jar: Literal["wheel", "packages"] = "wheel",
    plugin: bool = True,
    catalog: Mapping[str, object] | None = None,
    catalog_name: str = "questdb",
    real_time: bool = False,
) -> SparkSession.Builder:
    """Adds the sink to a session that is not built yet, and returns the builder.

    Call it before ``getOrCreate()``: a running session loads neither jars nor plugins. Settings from the builder,
    ``spark-submit`` and ``spark-defaults.conf`` are kept. If they bring the jar, no second one is added. The
    connector's extension is added to ``spark.sql.extensions``, after those that are there.

    On Windows, a local Spark cannot load ``spark.jars`` without ``winutils.exe``. If that program is missing, the jar
    goes into the variable ``SPARK_DIST_CLASSPATH`` instead. So name a cluster's master before this call.

    Afterwards PySpark prints an error of the sink as one sentence, even if it comes from a task or ends a query.
    ``spark.sql.pyspark.jvmStacktrace.enabled=true`` brings the Java stack traces back.

    Example::

        builder = configure(SparkSession.builder, catalog={"addr": "localhost:9000"})
        spark = builder.getOrCreate()

    :param builder: usually ``SparkSession.builder``
    :param jar: ``"wheel"`` adds this package's jar to ``spark.jars``; ``"packages"`` adds the Maven coordinates of the
        same version to ``spark.jars.packages``
    :param plugin: whether to add the sink's plugin to ``spark.plugins``. Executors then report errors at once and
        counters every few seconds, and Spark's metrics system has the counters. If ``spark.metrics.namespace`` is not
        set, it becomes ``spark``, so that metric names survive a restart
    :param catalog: options such as ``{"addr": "localhost:9000"}``. If given, QuestDB's tables are in Spark SQL as
        ``questdb.TABLE``, and every read and write of them has these options. Secrets among them reach the JVM in
        its environment, not in its arguments
    :param catalog_name: the catalog's name in SQL. Call ``configure`` again with another for a second server
    :param real_time: whether to let queries in Real-Time Mode (Spark 4.1 and later) use the sink. It turns off Spark's
        check of sinks and operators in that mode, and its asynchronous progress tracking, and warns of that
    :raises ~questdb_sf.errors.UseError: for an unsupported Spark, a remote Spark Connect server, or a JVM that already
        runs without the jar
    :raises ~questdb_sf.errors.SetupError: if PySpark, Java or the jar is missing
    """
    if jar not in ("wheel", "packages"):
        raise UseError(
            ErrorCode.CONFIG_INVALID_VALUE, f'jar={jar!r} is invalid; use "wheel" or "packages"'
        )
    if not re.fullmatch(r"\w+", catalog_name) or catalog_name == "spark_catalog":
        raise UseError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"catalog_name={catalog_name!r} is invalid; use letters, digits and _, and not Spark's own name",
        )
    check_spark()
    if real_time:
        _allow_real_time(builder)
    remote = _option(builder, "spark.remote") or os.environ.get("SPARK_REMOTE", "")
    if remote.startswith("sc://"):
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"configure() cannot put a jar on the Spark Connect server {remote}: start the server with "
            f"--packages {_COORDINATES}:{__version__} --conf spark.plugins={PLUGIN}. Options, progress metrics and "
            "history() then work from here without configure()",
        )
    _add_jar(builder, jar, loaded=not remote and not _check_jvm(plugin))
    if not remote:  # where pyspark starts a Connect server it overwrites spark.plugins itself
        shorten_errors()
        _append(builder, "spark.sql.extensions", _EXTENSION)
        if plugin:
            _append(builder, "spark.plugins", PLUGIN)
            builder.config(_NAMESPACE, _option(builder, _NAMESPACE) or "spark")
    if catalog is not None:
        prefix = f"spark.sql.catalog.{catalog_name}"
        builder.config(prefix, _CATALOG)
        for key, value in catalog.items():
            if value is not None:
                name, text = without_pass(key, str(value))
                if has_literal_secret(name, text) and not _jvm_runs():
                    text = _in_environment(text)
                # With both spellings given, the JVM reports whether they conflict.
                builder.config(f"{prefix}.{key if catalog.get(name) else name}", text)
    return builder


def _in_environment(secret: str) -> str:
    """Returns the setting by which the catalog finds the secret, because settings become the JVM's arguments.

    ``${env:NAME}`` would not do: each executor resolves that itself. Hex digits pass through any locale.
    """
    variable = f"QUESTDB_SF_SECRET_{secrets.token_hex(8).upper()}"
    os.environ[variable] = secret.encode(errors="replace").hex()
    return f"(in {variable})"


def _jvm_runs() -> bool:
    from pyspark import SparkContext

    return SparkContext._gateway is not None or "PYSPARK_GATEWAY_PORT" in os.environ


def _add_jar(builder: SparkSession.Builder, source: str, *, loaded: bool) -> None:
    from pyspark import SparkConf

    setting = partial(_option, builder)
    if loaded or _jars.is_arranged(setting):
        submitted = str(SparkConf().get("spark.jars") or "") if loaded else ""
        if jar := _jars.for_executors(setting, submitted):
            _append(builder, "spark.jars", jar)
    elif source == "wheel" and hadoop.WINUTILS in hadoop.missing() and _is_local(builder):
        _jars.add_to_class_path(jar_path())  # a local Spark calls winutils.exe for spark.jars
    elif source == "wheel":
        _append(builder, "spark.jars", str(jar_path()))
    else:
        _append(builder, "spark.jars.packages", f"{_COORDINATES}:{__version__}")


def _is_local(builder: SparkSession.Builder) -> bool:
    masters = [*_submitted("--master"), _option(builder, "spark.master"), os.environ.get("MASTER")]
    return bool(re.fullmatch(r"local(\[.*\])?", next(filter(None, masters), "local")))


def _allow_real_time(builder: SparkSession.Builder) -> None:
    import pyspark

    if spark_version() < (4, 1):
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"real_time=True needs Spark 4.1 or later, but pyspark {pyspark.__version__} is installed; upgrade it, or "
            "remove real_time and use trigger(processingTime=...)",
        )
    for check in ("allowlistCheck", "asyncProgressTrackingByDefault.enabled"):
        key = f"spark.sql.streaming.realTimeMode.{check}"
        builder.config(key, _option(builder, key) or "false")


def _append(builder: SparkSession.Builder, key: str, entry: str) -> None:
    present = [part.strip() for part in _option(builder, key).split(",") if part.strip()]
    if entry not in present:
        present.append(entry)
    builder.config(key, ",".join(present))


def _option(builder: SparkSession.Builder, key: str) -> str:
    """The value that the session would get, or an empty string. What we set on the builder replaces that value."""
    value = getattr(builder, "_options", {}).get(key)
    if value is not None or key == "spark.remote":
        return str(value or "")
    from pyspark import SparkConf, SparkContext

    if "PYSPARK_GATEWAY_PORT" not in os.environ:
        return _spark_default(key)

    SparkContext._ensure_initialized()  # under spark-submit the JVM has read all settings
    return str(SparkConf().get(key) or "")


def _spark_default(key: str) -> str:
    """The value in ``PYSPARK_SUBMIT_ARGS`` or in the file of defaults, or an empty string."""
    from pyspark.find_spark_home import _find_spark_home

    settings = dict(setting.partition("=")[::2] for setting in _submitted("--conf", "-c"))
    if key in settings:
        return settings[key]
    directory = os.environ.get("SPARK_CONF_DIR") or f"{_find_spark_home()}/conf"
    file = Path([f"{directory}/spark-defaults.conf", *_submitted("--properties-file")][-1])
    text = file.read_text(encoding="utf-8", errors="replace") if file.is_file() else ""
    joined = re.sub(r"\\\n[ \t]*", "", text)
    values = re.findall(rf"^[ \t]*{re.escape(key)}[ \t=:]+(.*)$", joined, re.MULTILINE)
    return re.sub(r"\\(.)", r"\1", values[-1]).strip() if values else ""


def _submitted(*flags: str) -> list[str]:
    """The values of these flags in ``PYSPARK_SUBMIT_ARGS``."""
    words = []
    for word in shlex.split(os.environ.get("PYSPARK_SUBMIT_ARGS", "")):
        words += word.split("=", 1) if word.startswith("--") else [word]
    return [value for flag, value in pairwise(words) if flag in flags]


def check_spark() -> None:
    """Raises unless a supported PySpark is installed."""
    try:
        import pyspark
    except ImportError as error:
        raise SetupError(
            ErrorCode.PACKAGE_MISSING,
            "pyspark is not installed: pip install 'pyspark>=3.5,<5'",
        ) from error
    if not _SPARK[0] <= spark_version() < _SPARK[1]:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"pyspark {pyspark.__version__} is installed; this sink works with {_SPARK_RANGE}: "
            "pip install 'pyspark>=3.5,<5'",
        )


def spark_version() -> tuple[int, ...]:
    """The major and minor version of the installed PySpark."""
    import pyspark

    numbers = re.match(r"(\d+)\.(\d+)", pyspark.__version__)
    return tuple(int(part) for part in numbers.groups()) if numbers else (0, 0)


def _check_jvm(plugin: bool) -> bool:
    """Checks that a running JVM has the jar, or else that Java is installed.

    Returns whether the JVM has yet to start.
    """
    from pyspark import SparkContext

    if not _jvm_runs():
        _check_java()
        return True
    SparkContext._ensure_initialized()
    if _java_class(SparkContext._jvm, "sender.BuildInfo") is None:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            "Spark's JVM is already running without the sink's jar and cannot load it now: restart Python (or the "
            "notebook kernel) and call configure() before the first session; with spark-submit, pass "
            f"--jars {shlex.quote(str(jar_path()))} (or --packages {_COORDINATES}:{__version__} with "
            "--repositories and a repository that has it)",
        )
    running = SparkContext._active_spark_context
    if plugin and running is not None and PLUGIN not in running.getConf().get("spark.plugins", ""):
        warnings.warn(
            f"a Spark session is already running without spark.plugins={PLUGIN}, and getOrCreate() reuses it: "
            "executor errors and counters arrive only when tasks commit, and are missing from Spark's metrics. Stop "
            "it first, call configure() before the first session, or pass plugin=False [PLUGIN_MISSING]",
            stacklevel=3,
        )
    if (problem := _mismatch(SparkContext._jvm)) is not None:
        warnings.warn(
            f"{problem}. Writes will use that jar, but on_error, on_event, history, plan and counters will fail "
            "[JAR_VERSIONS_DIFFER]",
            stacklevel=3,
        )
    return False


def _check_java() -> None:
    home = os.environ.get("JAVA_HOME")
    java = shutil.which("java", path=str(Path(home) / "bin")) if home else shutil.which("java")
    where = f"in JAVA_HOME={home}" if home else "on the path, and JAVA_HOME is not set"
    if java is None:
        example = f" (for example apt-get install openjdk-{MIN_JAVA}-jre-headless)"
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"cannot find java {where}; install Java {MIN_JAVA} or later"
            f"{'' if _platform.WINDOWS else example} and set JAVA_HOME",
        )
    release = Path(java).resolve().parents[1] / "release"
    text = release.read_text(encoding="utf-8", errors="replace") if release.is_file() else ""
    version = re.search(r'JAVA_VERSION="(?:1\.)?(\d+)', text)
    if version and int(version[1]) < MIN_JAVA:
        raise SetupError(
            ErrorCode.JAVA_MISSING,
            f"{java} is Java {version[1]}; the sink needs {MIN_JAVA} or later: point JAVA_HOME to a newer Java",
        )


def _java_class(jvm: Any, name: str) -> Any:
    """A public class of the jar by room and name, or None if the JVM has no such jar."""
    from py4j.java_gateway import JavaPackage

    def find() -> Any:
        found = reduce(getattr, name.split("."), jvm.org.questdbsf)
        return None if isinstance(found, JavaPackage) else found

    return find() or (find() if _use_added_jars(jvm) else None)


def _use_added_jars(jvm: Any) -> bool:
    """Lets this thread see the connector's jar if it came from ADD JAR, which shows it only to its own thread."""
    from pyspark.sql import SparkSession

    if (session := SparkSession._instantiatedSession) is None:
        return False
    loader = session._jsparkSession.sharedState().jarClassLoader()
    if loader.getResource(_jars.ENTRY) is None:
        return False
    jvm.java.lang.Thread.currentThread().setContextClassLoader(loader)
    return True


@lru_cache(maxsize=1)
def _mismatch(jvm: Any) -> str | None:
    """Why the JVM's jar does not match this package, or None. Cached: neither version changes."""
    return mismatch(_java_class(jvm, "sender.BuildInfo"), _ADVICE)


def is_connect(of_session: Any) -> bool:
    """Whether a session or query uses Spark Connect."""
    return type(of_session).__module__.startswith("pyspark.sql.connect.")


def context_of(spark: Any, function: str) -> Any:
    """The running SparkContext of a session, or an error that says why there is none."""
    if is_connect(spark):
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"{function} does not work through Spark Connect, which has no server callbacks. Use history(spark) and "
            "counters(query), which read the query's progress, and failure(query) for the error that ended a query; "
            f"or call {function} in the process that runs the driver",
        )
    context = spark.sparkContext
    if context._jsc is None or context._jsc.sc().isStopped():
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"{function}: this Spark session is stopped; create a new one with "
            "configure(SparkSession.builder).getOrCreate()",
        )
    return context


def connector(context: Any, name: str) -> Any:
    """A public class of the connector in the JVM of a context."""
    has_jar = _java_class(context._jvm, "sender.BuildInfo") is not None
    # The version comes first, because another release may have the class in another package.
    if has_jar and (problem := _mismatch(context._jvm)) is not None:
        raise SetupError(ErrorCode.VERSION_MISMATCH, problem)
    found = _java_class(context._jvm, f"spark.{name}")
    if found is None:
        raise SetupError(
            ErrorCode.JAR_MISSING,
            "this Spark session does not have the questdb-sf jar: build it with "
            "configure(SparkSession.builder).getOrCreate() in a new Python process",
        )
    return found


def connect_lacks_jar() -> SetupError:
    """The error for a Spark Connect server that does not find a class of the connector."""
    return SetupError(
        ErrorCode.JAR_MISSING,
        "the Spark Connect server lacks the questdb-sf jar of this version: start the server with "
        f"--packages {_COORDINATES}:{__version__}",
    )


def label(query: Any) -> str:
    """Names a stream in a message as the driver does: ``'name' (id)``, or the id if it has no ``queryName``."""
    return f"'{query.name}' ({query.id})" if query.name else str(query.id)
