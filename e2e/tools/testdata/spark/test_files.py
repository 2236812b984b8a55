"""Parquet data sets through S3A."""

import pytest

from lake import ODD_ROWS, ROWS

MAGIC_COMMITTER = {
    "fs.s3a.committer.name": "magic",
    "spark.sql.sources.commitProtocolClass": "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol",
    "spark.sql.parquet.output.committer.class": "org.apache.spark.internal.io.cloud.BindingParquetOutputCommitter",
}


@pytest.fixture(params=["file", "magic"])
def committer(request, spark):
    settings = MAGIC_COMMITTER if request.param == "magic" else {}
    for name, value in settings.items():
        spark.conf.set(name, value)
    yield request.param
    for name in settings:
        spark.conf.unset(name)


def test_append_and_overwrite(sets, committer):
    sets.write("t", ROWS)
    sets.write("t", [(4, "b")], "append")
    assert sets.read("t") == ROWS + [(4, "b")]

    sets.write("t", [(5, "b"), (6, "c")], "overwrite")
    assert sets.read("t") == [(5, "b"), (6, "c")]
    assert sets.list("t") == ["_SUCCESS", "p=b", "p=c"]

    has_summary = sets.fs.getFileStatus(sets.locate("t/_SUCCESS")).getLen() > 0
    assert has_summary == (committer == "magic")


def test_overwrite_one_partition(sets):
    sets.write("t", ROWS)
    sets.write("t", [(4, "a")], "overwrite", partitionOverwriteMode="dynamic")
    assert sets.read("t") == [(3, "b"), (4, "a")]


def test_replace_by_renaming(sets, committer):
    sets.write("t", ROWS)
    sets.write("new", ODD_ROWS)
    sets.replace("new", "t")
    assert sets.read("t") == ODD_ROWS
