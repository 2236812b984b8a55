"""One Spark session for all tests. SETTINGS has the manual's properties."""

import os

import pytest
from pyspark.sql import SparkSession

from lake import DataSets, read_properties

SMALL_MACHINE = {
    "spark.master": "local[2]",
    "spark.hadoop.fs.s3a.retry.limit": "1",
    "spark.sql.shuffle.partitions": "2",
    "spark.ui.enabled": "false",
    "spark.ui.showConsoleProgress": "false",
}

# With spark-hadoop-cloud, Spark chooses the magic committer. These are its defaults without that library.
FILE_COMMITTER = {
    "spark.hadoop.fs.s3a.committer.name": "file",
    "spark.sql.sources.commitProtocolClass": "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol",
    "spark.sql.parquet.output.committer.class": "org.apache.parquet.hadoop.ParquetOutputCommitter",
}


@pytest.fixture(scope="session")
def spark():
    settings = read_properties("SETTINGS") | SMALL_MACHINE | FILE_COMMITTER
    settings["spark.driver.extraClassPath"] = os.environ["JARS"]
    settings["spark.hadoop.hadoop.tmp.dir"] = os.getcwd()
    with SparkSession.builder.config(map=settings).getOrCreate() as session:
        yield session


@pytest.fixture
def sets(spark, path):
    return DataSets(spark, f"s3a://{path}/")
