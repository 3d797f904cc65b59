"""Creates, fills and reads a QuestDB table with Spark SQL."""

import os

from pyspark.sql import SparkSession

from questdb_sf.spark import configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
spark = configure(SparkSession.builder, catalog={"addr": addr}).getOrCreate()

spark.sql("""
    CREATE TABLE IF NOT EXISTS questdb.sql_trades (ts TIMESTAMP, pair STRING, price DOUBLE)
    PARTITIONED BY (days(ts))
    TBLPROPERTIES (symbols 'pair', dedup_keys 'pair')
""")
spark.sql("""
    INSERT INTO questdb.sql_trades VALUES
        (TIMESTAMP'2026-01-05 09:30:00Z', 'ETH-USD', 2615.54),
        (TIMESTAMP'2026-01-05 09:30:00Z', 'BTC-USD', 39269.98),
        (TIMESTAMP'2026-01-06 09:30:00Z', 'ETH-USD', 2701.25)
""")
highest = spark.sql("SELECT pair, max(price) FROM questdb.sql_trades GROUP BY pair ORDER BY pair")
for pair, price in highest.collect():
    print(pair, price)
