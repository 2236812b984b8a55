from lake import ODD_ROWS, DataSets, collect_rows, make_frame


def test_the_life_of_an_iceberg_table(spark, home):
    def call(procedure, arguments):
        return spark.sql(f"call lake.system.{procedure}(table => 'shop.t', {arguments})").collect()

    warehouse = DataSets(spark, f"s3a://{home}/warehouse/")
    spark.sql("create namespace lake.shop")
    make_frame(spark, ODD_ROWS).writeTo("lake.shop.t").partitionedBy("p").create()
    assert warehouse.list("shop/t") == ["data", "metadata"]

    make_frame(spark, [(0, "changed"), (99, "added")]).createOrReplaceTempView("changes")
    spark.sql("""merge into lake.shop.t t using changes on t.id = changes.id
        when matched then update set * when not matched then insert *""")
    assert call("rewrite_data_files", "options => map('rewrite-all', 'true')")[0].rewritten_data_files_count > 0
    assert call("expire_snapshots", "older_than => timestamp '2100-01-01'")[0].deleted_data_files_count > 0
    assert call("remove_orphan_files", "prefix_listing => true") == []
    assert collect_rows(spark.table("lake.shop.t")) == [(0, "changed"), *ODD_ROWS[1:], (99, "added")]

    spark.sql("drop table lake.shop.t purge")
    assert not warehouse.fs.exists(warehouse.locate("shop/t/data"))
