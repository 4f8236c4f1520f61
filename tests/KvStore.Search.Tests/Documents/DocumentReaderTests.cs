using KvStore.Search.Documents;

namespace KvStore.Search.Tests.Documents;

public sealed class DocumentReaderTests : DocumentTests
{
    [Theory]
    [InlineData("PING", "a")]
    [InlineData("SET k v", "a")]
    [InlineData("SADD k a", "a")]
    [InlineData("JSON.SET k $ {}", "a")]
    [InlineData("HSET k $ {}", "$")]
    public void A_key_of_another_type_is_neither_indexed_nor_a_failure(string command, string path)
    {
        Run(command);

        Read(Schema(path: path)).ShouldBe(new("k", Fields: null));
    }

    [Fact]
    public void Prefixes_and_keys_may_have_any_bytes()
    {
        var reader = new DocumentReader(Schema() with { Prefixes = ["x", "\u00ff"] });
        reader.Covers([255, 1]).ShouldBeTrue();
        reader.Covers("ax"u8).ShouldBeFalse();
        foreach (var key in Enumerable.Range(0, 256).Select(static c => $"{(char)c}k").Append(""))
        {
            Store.Resp("HSET", key, "a", key);
            reader.Read(Keyspace, key, new()).Fields![0].Texts.ShouldBe([key]);
        }
    }

    [Theory]
    [InlineData("@f=='x' && @n>9", true)]
    [InlineData("@n>10", false)]
    [InlineData("startswith(@__key,'k')", true)]
    [InlineData("!exists(@none)", true)]
    [InlineData("@none>1", false)]
    [InlineData("@f+1>0", false)]
    public void A_filter_sees_attributes_other_fields_and_the_key(string filter, bool passes)
    {
        (string, string)[] forms = [("HSET k a x n 10", "a"), ("""JSON.SET k $ {"a":"x","n":10}""", "$.a")];
        foreach (var (command, path) in forms)
        {
            Run("DEL k");
            Run(command);

            var document = Read(Schema(path: path) with { Filter = filter });

            (document.Fields is not null, document.Failure).ShouldBe((passes, null));
        }
    }

    [Theory]
    [InlineData("HSET k s 0.25", "", 0.25)]
    [InlineData("HSET k s inf", "", 0.5)]
    [InlineData("HSET k a x", "", 0.5)]
    [InlineData("""JSON.SET k $ {"s":0.25}""", "$.", 0.25)]
    [InlineData("""JSON.SET k $ {"s":"1"}""", "$.", 0.5)]
    public void A_valid_score_field_replaces_the_default_score(string command, string root, double score)
    {
        Run(command);

        Read(Schema(path: root + "a") with { Score = 0.5, ScoreField = root + "s" }).Score.ShouldBe(score);
    }

    [Theory]
    [InlineData("PEXPIRE k 50", "Tag", null)]
    [InlineData("HPEXPIRE k 50 FIELDS 1 a", "Tag", null)]
    [InlineData("HPEXPIRE k 50 FIELDS 1 a", "Numeric", null)]
    [InlineData("HPEXPIRE k 50 FIELDS 1 b", "Tag", "!exists(@b)")]
    [InlineData("HPEXPIRE k 50 FIELDS 1 s", "Tag", null)]
    public void A_document_changes_when_a_value_that_was_read_expires(string command, string type, string? filter)
    {
        var schema = Schema(type) with { Filter = filter, ScoreField = "s" };
        Run("HSET k first 1 a x b y s 1");
        Read(schema).ChangesAtMs.ShouldBe(0);
        Run("PEXPIRE k 90");
        Run(command);

        Read(schema).ChangesAtMs.ShouldBe(TestStore.StartMs + 50);
        Store.Replica.Advance(TestStore.StartMs + 50);
        Read(schema).ChangesAtMs.ShouldBe(command[0] == 'H' ? TestStore.StartMs + 90 : 0);
    }

    [Fact]
    public void A_hash_without_indexed_fields_changes_when_its_last_field_expires()
    {
        Run("HSETEX k PX 50 FIELDS 1 other 1");

        Read(Schema()).ChangesAtMs.ShouldBe(TestStore.StartMs + 50);
    }

    [Fact]
    public void Reading_and_loading_are_not_uses_of_the_key()
    {
        Run("HSET k a x");
        Store.Replica.Advance(TestStore.StartMs + 10_500);

        Read(Schema());
        new ValueLoader(Schema(), new(IsWhole: true, [])).Read(Keyspace, "k", new());
        Should.Throw<TimeoutException>(() => Read(Schema(), new(maxSteps: 0)));

        Store.Replica.Data.IgnoresUses.ShouldBeFalse();
        Store.Resp("OBJECT", "IDLETIME", "k").ShouldBe(":10\r\n");
    }

    [Fact]
    public void Large_keys_cost_only_the_values_that_are_read()
    {
        var numbers = Enumerable.Range(0, 20_000).ToArray();
        Run($"HSET k {string.Join(' ', numbers)} a 1");
        Read(Schema("Numeric"), new(maxSteps: 100)).Fields![0].Numbers.ShouldBe([1]);

        Run("DEL k");
        Run($$"""JSON.SET k $ {"b":[{{string.Join(',', numbers)}}],"a":1}""");
        Read(Schema("Numeric", "$.a"));
        Read(Schema("Numeric", "$.a"), new(maxSteps: 100)).Fields![0].Numbers.ShouldBe([1]);
    }

    [Fact]
    public void A_document_beyond_the_limit_is_a_failure()
    {
        var reader = new DocumentReader(Schema("Numeric", "$"), maxBytes: 100);
        Run("JSON.SET k $ [1,2,3,4]");
        reader.Read(Keyspace, "k", new()).Failure
            .ShouldBe("The document is too large: its values take more than 100 bytes");

        Run("JSON.SET k $ [1,2,3]");
        reader.Read(Keyspace, "k", new()).Failure.ShouldBeNull();
    }

    [Fact]
    public void A_path_that_multiplies_its_matches_is_a_failure()
    {
        var zeros = $"[{string.Join(',', new int[2_100])}]";
        Run("JSON.SET k $ [[]]");

        Read(Schema(path: "$" + zeros + zeros)).Failure.ShouldEndWith("need more than 4000000 steps");
    }

    [Theory]
    [InlineData("$.[", "Invalid JSONPath '$.[' in attribute 'f' in index 'i'")]
    [InlineData("$[?(@=~'a')]", "ERR the operator =~ in a JSON path is not supported")]
    public void A_bad_path_is_refused(string path, string error) =>
        Should.Throw<SearchException>(() => new DocumentReader(Schema(path: path))).Message.ShouldBe(error);

    [Fact]
    public void The_work_of_a_filter_counts_towards_the_budget()
    {
        Run($"HSET k a {new string('x', 2_000)}");

        Read(Schema() with { Filter = "exists(@f)" }, new(1_000)).Fields.ShouldNotBeNull();
        Should.Throw<TimeoutException>(() => Read(Schema() with { Filter = "contains(@f,@f)" }, new(1_000)));
    }

    [Theory]
    [InlineData(4096, null)]
    [InlineData(4097, "More than 4096 vectors in attribute 'f'")]
    public void The_vectors_that_a_document_adds_to_a_graph_are_bounded(int count, string? failure)
    {
        var field = new Field(0, "$", "f", FieldType.Vector) { Vector = new(true, VectorType.Int8, 1, Metric.L2) };
        Run($"JSON.SET k $ [{string.Join(',', Enumerable.Repeat("[1]", count))}]");

        Read(new("i", [field]) { IsJson = true }).Failure.ShouldBe(failure);
    }
}
