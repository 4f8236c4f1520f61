using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Backup;
using KvStore.Core.TestKit;
using KvStore.Protocol.Resp;
using KvStore.Search.Catalog;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Tests.Catalog;

/// <summary>Each test starts with the index <c>i</c> on the prefix <c>a:</c>, and its alias <c>al</c>.</summary>
public sealed class IndexCatalogTests : IDisposable
{
    private readonly ReplicaCluster _cluster = new(0);
    private readonly TestStore _store;
    private readonly IndexCatalog _catalog;

    public IndexCatalogTests()
    {
        _store = new(replica: _cluster.Start());
        _cluster.Run(2_000);
        _catalog = new(_store.Replica);
        _store.Parts.Search = new(new OnlyCatalog(_catalog));
        Ask("FT.CREATE i PREFIX 1 a: SCHEMA t TAG;FT.ALIASADD al i").ShouldBe("+OK");
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("FT.CREATE i SCHEMA t TEXT", "-Index already exists")]
    [InlineData("FT.CREATE al SCHEMA t TEXT", "-ERR an alias has this name")]
    [InlineData("SELECT 1;FT.CREATE j SCHEMA t TEXT", "-Cannot create index on db != 0")]
    [InlineData("FT.DROPINDEX j", "-Unknown Index name")]
    [InlineData("FT.DROPINDEX i KEEPDOCS", "-Unknown argument `KEEPDOCS`")]
    [InlineData("FT.ALTER j SCHEMA ADD n NUMERIC", "-Unknown Index name: no such index 'j'")]
    [InlineData("FT.ALIASADD al i", "-Alias already exists")]
    [InlineData("FT.ALIASADD other al", "-Unknown index name (or name is an alias itself)")]
    [InlineData("FT.ALIASUPDATE i i", "-Alias conflicts with an existing index name")]
    [InlineData("FT.ALIASDEL i", "-Alias does not exist")]
    [InlineData("FT.ALIASDEL al;FT.ALIASDEL al", "-Alias does not exist")]
    [InlineData("ft.create h SCHEMA t TEXT;FT._LIST", "*2 $1 h $1 i")]
    [InlineData("FT.DROP al KEEPDOCS;FT._LIST", "*0")]
    [InlineData("FT.DROPINDEX i ;FT.ALIASDEL al", "-Alias does not exist")]
    [InlineData("MULTI;FLUSHALL;FT.CREATE i SCHEMA t TEXT;FT._LIST;EXEC", "*3 +OK +OK *1 $1 i")]
    public void Commands_have_the_replies_that_libraries_expect(string commands, string last) =>
        Ask(commands).ShouldBe(last);

    [Fact]
    public void A_change_allocates_about_the_same_among_thousands_of_indexes()
    {
        Churn();
        var (few, schema) = (Churn(), _catalog.Resolve("i"));
        _store.Replica.Definitions.PutIndexes([.. Enumerable.Range(0, 5_000).Select(
            static i => ($"t{i}", StoredCommands.Encode("FT.CREATE", $"t{i}", "SCHEMA", "t", "TAG")))]);
        var schemas = _catalog.Schemas;

        Churn().ShouldBeLessThan(few * 3 / 2);

        _catalog.Schemas.ShouldBeSameAs(schemas);
        (schemas.Count, _catalog.Has(schema)).ShouldBe((5_001, true));

        long Churn()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Ask("FT.CREATE x SCHEMA t TAG;FT.ALIASADD y x;FT.ALTER y SCHEMA ADD u TAG;FT.DROPINDEX y").ShouldBe("+OK");
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Theory]
    [InlineData("FT.CREATE j SCHEMA t WRONG")]
    [InlineData("FT.CREATE j ON JSON SCHEMA $[ AS t TAG")]
    [InlineData("FT.CREATE j FILTER ( SCHEMA t TAG")]
    [InlineData("FT.CREATE  SCHEMA t TAG")]
    [InlineData("FT.CREATE LONG SCHEMA t TAG")]
    [InlineData("FT.ALIASADD LONG i")]
    [InlineData("FT.ALTER i SCHEMA ADD t TAG")]
    [InlineData("MULTI;FT.DROPINDEX i;FT.CREATE i SCHEMA n NUMERIC;FT.ALIASADD b i;KEYS LONG;EXEC")]
    public void An_error_changes_nothing(string commands)
    {
        var before = _store.Replica.Definitions.Current.Indexes;

        Ask(commands.Replace("LONG", new string('x', 2_000), StringComparison.Ordinal)).ShouldStartWith("-");

        _store.Replica.Definitions.Current.Indexes.ShouldBe(before);
        _store.ServerInfo.Failures.ShouldBeEmpty();
    }

    [Fact]
    public void Only_a_changed_index_gets_another_schema()
    {
        Ask("FT.CREATE j SCHEMA t TAG");
        var before = _catalog.Schemas;

        Ask("ACL SETUSER ann;FT.ALIASUPDATE al j");
        _catalog.Schemas.ShouldBeSameAs(before);
        Ask("FT.ALTER al SCHEMA ADD n NUMERIC");

        _catalog.Resolve("i").ShouldBeSameAs(before[0]);
        _catalog.Resolve("j").Fields.Select(static field => field.Name).ShouldBe(["t", "n"]);
    }

    [Theory]
    [InlineData("~a:*", "+OK")]
    [InlineData("%R~?*", "+OK")]
    [InlineData("(~a* +@search)", "+OK")]
    [InlineData("(~a* +get)", "-NOPERM")]
    [InlineData("(~a* +@search db=1)", "-NOPERM")]
    [InlineData("%W~*", "-NOPERM")]
    [InlineData("~a:", "-NOPERM")]
    [InlineData("~a:b*", "-NOPERM")]
    [InlineData("~a[:*", "-NOPERM")]
    public void A_user_needs_to_read_all_keys_of_the_prefixes(string rules, string reply)
    {
        Ask($"ACL SETUSER ann on nopass +@search {rules};AUTH ann any").ShouldBe("+OK");
        string[] commands =
        [
            "FT.CREATE j PREFIX 1 a: SCHEMA t TAG", "FT.ALTER i SCHEMA ADD n NUMERIC", "FT.ALIASADD b i",
            "FT.ALIASDEL al", "FT.DROPINDEX i",
        ];

        commands.Select(command => Ask(command).Split(' ')[0]).Distinct().ShouldBe([reply]);
    }

    [Fact]
    public void A_user_cannot_take_the_alias_of_an_index_that_it_may_not_read()
    {
        Ask("ACL SETUSER ann on nopass +@search ~b*;AUTH ann any;FT.CREATE j PREFIX 1 b SCHEMA t TAG").ShouldBe("+OK");

        Ask("FT.ALIASUPDATE al j").ShouldStartWith("-NOPERM");
    }

    [Theory]
    [InlineData("FT.CREATE j SCHEMA t FUTURE")]
    [InlineData("FT.FUTURE j")]
    [InlineData("malformed")]
    public void An_unreadable_definition_is_refused_by_queries_and_can_be_dropped(string stored)
    {
        _store.Replica.Definitions.PutIndexes(("j", StoredCommands.Encode(stored.Split(' '))));

        _catalog.Schemas.ShouldHaveSingleItem();
        Should.Throw<SearchException>(() => _catalog.Resolve("j")).Message.ShouldContain("cannot read");
        Ask("FT.DROPINDEX j").ShouldBe("+OK");
    }

    [Theory]
    [InlineData("MODULE LIST", "search $3 ver :80000")]
    [InlineData("HELLO 3", "search $3 ver :80000")]
    [InlineData("INFO modules", "module:name=search,ver=80000,")]
    public void Search_is_listed_as_a_module(string command, string part) => Ask(command).ShouldContain(part);

    // Returns the last reply.
    private string Ask(string commands) =>
        commands.Split(';').Select(command => _store.Resp(command.Split(' '))).ToList()[^1]
            .ReplaceLineEndings(" ").TrimEnd();

    private sealed class OnlyCatalog(IndexCatalog catalog) : ISearch
    {
        public bool IsBuilding => false;

        public SearchFigures Figures => default;

        public void Execute(ref CommandContext context) => catalog.Execute(ref context);

        public RequestArguments PartOf(RequestArguments query) => throw new NotSupportedException();

        public void Join(
            RequestArguments part, IReadOnlyList<ReadOnlyMemory<byte>> replies, ref CommandContext context) =>
            throw new NotSupportedException();
    }
}
