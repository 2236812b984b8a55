"""Data sets that a user has copied into a shared bucket from a shell. DIRECTORY is the bucket, and OWNER the user."""

import os
import pathlib
import shutil
import subprocess

import pytest

from lake import ROWS, make_frame


@pytest.fixture
def directory(spark, folder):
    """Has the data sets t and new, each with an empty partition."""
    local = pathlib.Path(os.environ["DIRECTORY"], folder)
    make_frame(spark, ROWS).write.partitionBy("p").parquet(f"file://{local}/t")
    (local / "t/p=empty").mkdir()
    shutil.copytree(local / "t", local / "new")
    subprocess.run(["chown", "-R", os.environ["OWNER"], local], check=True)
    return local


def test_overwrite_a_copied_data_set(sets, directory):
    assert sets.read("t") == ROWS
    sets.write("t", [(4, "c")], "overwrite")
    assert sets.read("t") == [(4, "c")]
    assert sorted(os.listdir(directory / "t")) == ["_SUCCESS", "p=c"]


def test_replace_a_copied_data_set_by_renaming(sets, directory):
    sets.replace("new", "t")
    assert sets.read("t") == ROWS
    assert os.listdir(directory) == ["t"]
    sets.write("new", [(4, "c")])
    assert sets.read("new") == [(4, "c")]


def test_overwrite_a_copied_partition(sets, directory):
    sets.write("t", [(4, "a")], "overwrite", partitionOverwriteMode="dynamic")
    assert sets.read("t") == [(3, "b"), (4, "a")]
    assert not (directory / "t/p=a/p=a").exists()
