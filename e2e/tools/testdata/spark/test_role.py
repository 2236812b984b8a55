"""The manual's settings for a role, in ROLE_SETTINGS. Only the role can use the bucket archive."""

import pytest
from py4j.protocol import Py4JJavaError

from lake import ROWS, DataSets, collect_rows, make_frame, read_properties


def select_settings(prefix):
    settings = read_properties("SETTINGS") | read_properties("ROLE_SETTINGS")
    return {name.removeprefix(prefix): value for name, value in settings.items() if name.startswith(prefix)}


def test_s3a_assumes_a_role(spark):
    without_role = DataSets(spark, "s3a://archive/")
    with pytest.raises(Py4JJavaError, match="AccessDenied"):
        without_role.list("")
    without_role.fs.close()

    for name, value in select_settings("spark.hadoop.fs.s3a.").items():
        spark._jsc.hadoopConfiguration().set("fs.s3a.bucket.archive." + name, value)
    archive = DataSets(spark, "s3a://archive/")
    archive.write("t", ROWS)
    assert archive.read("t") == ROWS


def test_iceberg_assumes_a_role(spark):
    for name, value in select_settings("spark.sql.catalog.lake").items():
        spark.conf.set("spark.sql.catalog.archive" + name, value)
    spark.conf.set("spark.sql.catalog.archive.warehouse", "s3://archive/warehouse")
    spark.conf.set("spark.sql.catalog.archive.uri", "jdbc:sqlite:archive.db")
    spark.sql("create namespace archive.shop")
    make_frame(spark, ROWS).writeTo("archive.shop.t").create()
    assert collect_rows(spark.table("archive.shop.t")) == ROWS
