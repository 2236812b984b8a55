"""Helpers of the Spark tests. A row is a pair of a number, id, and a partition, p."""

import os

ODD_PARTITIONS = ["a b", "a+b", "50%", "a/b", "x=y", "über日本", "a:b", "a?b#c&d", "*", "a\\b", "..", "<'\">", "end ", None]
ODD_ROWS = list(enumerate(ODD_PARTITIONS))
ROWS = [(1, "a"), (2, "a"), (3, "b")]


def read_properties(variable):
    return dict(line.split("=", 1) for line in os.environ[variable].splitlines())


def make_frame(spark, rows):
    return spark.createDataFrame(rows, "id long, p string")


def collect_rows(frame):
    return sorted(tuple(row) for row in frame.collect())


class DataSets:
    """The partitioned Parquet data sets below a URL."""

    def __init__(self, spark, url):
        self.spark = spark
        self.url = url
        self.fs = self.locate("").getFileSystem(spark._jsc.hadoopConfiguration())

    def locate(self, name):
        return self.spark._jvm.org.apache.hadoop.fs.Path(self.url + name)

    def write(self, name, rows, mode="error", **options):
        make_frame(self.spark, rows).write.mode(mode).options(**options).partitionBy("p").parquet(self.url + name)

    def read(self, name):
        return collect_rows(self.spark.read.parquet(self.url + name))

    def list(self, name):
        return sorted(status.getPath().getName() for status in self.fs.listStatus(self.locate(name)))

    def replace(self, source, destination):
        assert self.fs.delete(self.locate(destination), True)
        assert not self.fs.exists(self.locate(destination))
        assert self.fs.rename(self.locate(source), self.locate(destination))
        assert not self.fs.exists(self.locate(source))
