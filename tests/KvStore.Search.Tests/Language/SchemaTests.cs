using KvStore.Protocol.Resp;
using KvStore.Search.Language;
using static KvStore.Search.Tests.Language.Sample;

namespace KvStore.Search.Tests.Language;

public sealed class SchemaTests
{
    [Theory]
    [InlineData("SCHEMA t TAG", "+index_definition *6 +key_type HASH +prefixes *1  +default_score 1 +attributes")]
    [InlineData(
        "on json PREFIX 2 a b FILTER @n>1 SCORE .5 SCHEMA $.t TAG",
        "JSON +prefixes *2 a b +filter @n>1 +default_score 0.5")]
    [InlineData("NOOFFSETS nofreqs NOFIELDS NOFREQS SCHEMA t TEXT", "+index_options *3 NOFREQS NOFIELDS NOOFFSETS")]
    [InlineData("SCHEMA t TAG WITHSUFFIXTRIE SORTABLE", "SORTABLE WITHSUFFIXTRIE")]
    [InlineData("STOPWORDS 0 SCHEMA t TAG", "+cursor_stats *0 +stopwords_list *0")]
    [InlineData(
        "SCHEMA t TEXT NOSTEM WEIGHT 0.1 SORTABLE",
        "*10 identifier t attribute t type TEXT WEIGHT 0.1 SORTABLE NOSTEM")]
    [InlineData("SCHEMA t TAG CASESENSITIVE SORTABLE NOINDEX", "TAG SEPARATOR , CASESENSITIVE SORTABLE UNF NOINDEX")]
    [InlineData(
        "ON JSON SCHEMA $.t AS t TAG INDEXMISSING",
        "identifier $.t attribute t type TAG SEPARATOR  INDEXMISSING")]
    [InlineData("SCHEMA t TEXT weight NUMERIC", "*6 identifier weight attribute weight type NUMERIC")]
    [InlineData(
        "SCHEMA v VECTOR HNSW 8 DIM 3 TYPE bfloat16 DISTANCE_METRIC IP M 8",
        "VECTOR algorithm HNSW data_type BFLOAT16 dim :3 distance_metric IP M :8 ef_construction :200")]
    public void FT_INFO_shows_the_definition(string definition, string expected) =>
        Info(definition, ReplyFormat.Resp2).ShouldContain(expected, Case.Sensitive);

    [Fact]
    public void RESP3_lists_the_flags_of_an_attribute() =>
        Info("SCHEMA t TAG SEPARATOR | SORTABLE", ReplyFormat.Resp3)
            .ShouldContain("%5 +identifier t +attribute t +type TAG +SEPARATOR | +flags *1 SORTABLE +num_docs :5");

    [Fact]
    public void The_figures_are_at_the_positions_that_node_redis_4_reads()
    {
        const int First = 8;
        var figures = Split(Info(Definition, ReplyFormat.Resp2)).SkipWhile(line => line != "+num_docs").ToArray();
        string.Join(' ', figures[(38 - First)..(48 - First)])
            .ShouldBe("+hash_indexing_failures :2 +indexing :1 +percent_indexed 0.5 +gc_stats *0 +cursor_stats *0");
    }

    [Fact]
    public void FT_ALTER_appends_fields()
    {
        SchemaParser.Alter(Schema, Split("FT.ALTER i SCHEMA ADD x GEO")).Fields
            .ShouldBe([.. Schema.Fields, new(6, "x", "x", FieldType.Geo)]);
        Refusal(() => SchemaParser.Alter(Schema, Split("FT.ALTER i SCHEMA ADD n GEO"))).ShouldStartWith("Duplicate");
    }

    [Theory]
    [InlineData("ON HASH", "No schema found")]
    [InlineData("SCHEMA", "an argument is missing")]
    [InlineData("SKIPINITIALSCAN SCHEMA t TEXT", "SKIPINITIALSCAN is not supported")]
    [InlineData("TEMPORARY 1 SCHEMA t TEXT", "TEMPORARY is not supported")]
    [InlineData("LANGUAGE klingon SCHEMA t TEXT", "LANGUAGE klingon is not supported")]
    [InlineData("PREFIX 1025", "from 0 to 1024")]
    [InlineData("SCHEMA t TEXT PHONETIC dm:en", "PHONETIC is not supported")]
    [InlineData("SCHEMA t GEOSHAPE", "GEOSHAPE is not supported")]
    [InlineData("SCHEMA t TAG SEPARATOR ab", "one character")]
    [InlineData("SCHEMA v VECTOR SVS-VAMANA 0", "SVS-VAMANA is not supported")]
    [InlineData("SCHEMA v VECTOR FLAT 2 DIM 2", "are required")]
    [InlineData("SCHEMA v VECTOR FLAT 2 DIM 32769", "from 1 to 32768")]
    [InlineData("SCHEMA v VECTOR FLAT 2 M 8", "M for FLAT")]
    [InlineData("SCHEMA v VECTOR HNSW 2 M 1", "from 2 to 512")]
    public void A_bad_definition_is_refused_with_its_reason(string definition, string reason) =>
        Refusal(() => Create(definition)).ShouldContain(reason);

    [Fact]
    public void The_number_of_fields_is_bounded() =>
        Refusal(() => Create("SCHEMA" + string.Concat(Enumerable.Range(0, 1025).Select(i => $" f{i} GEO"))))
            .ShouldBe("Schema is limited to 1024 fields");

    private static string Info(string definition, ReplyFormat format) =>
        Reply(format, reply => IndexReport.Write(reply, Create(definition), new(5, 0, 0, 0, 0.5, 2, "why", "k", 0)));
}
