#!/bin/bash
# The entry point of the pods' image. It does what that of Spark's image does, which PySpark does not ship.
# Without DNS, executors reach the driver on loopback and not through its service.
if [ "$1" = driver ]; then
  shift
  exec "$SPARK_HOME/bin/spark-submit" --deploy-mode client \
    --conf spark.driver.host=localhost --conf spark.driver.bindAddress=localhost "$@"
fi

java=("$JAVA_HOME/bin/java" "-Xmx$SPARK_EXECUTOR_MEMORY")
for ((n = 0; n < 200; n++)); do
  option=SPARK_JAVA_OPT_$n
  [ -z "${!option}" ] || java+=("${!option}")
done
exec "${java[@]}" -cp "$SPARK_CONF_DIR:$SPARK_HOME/jars/*:$SPARK_DIST_CLASSPATH" \
  org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBackend \
  --app-id "$SPARK_APPLICATION_ID" --executor-id "$SPARK_EXECUTOR_ID" --podName "$SPARK_EXECUTOR_POD_NAME" \
  --driver-url "$SPARK_DRIVER_URL" --hostname localhost \
  --cores "$SPARK_EXECUTOR_CORES" --resourceProfileId "$SPARK_RESOURCE_PROFILE_ID"
