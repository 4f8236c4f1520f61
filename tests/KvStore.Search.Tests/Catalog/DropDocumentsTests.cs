using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Catalog;

public sealed class DropDocumentsTests : SingleNodeSpec
{
    [Theory]
    [InlineData("CONSISTENCY one", "FT.DROPINDEX j DD")]
    [InlineData("CONSISTENCY linearizable", "FT.DROPINDEX alias dd")]
    [InlineData("SELECT 1", "FT.DROP j")]
    public void Only_the_keys_in_the_index_are_deleted(string first, string drop)
    {
        Ask("FT.CREATE j PREFIX 1 d FILTER !exists(@skip) SCHEMA n NUMERIC", "FT.ALIASADD alias j");
        Ask("HSET d1 n 1", "HSET dBare x 1", "HSET dFailed n x", "HSET dFiltered skip 1", "SET dText 1", "HSET e n 1");
        Ask("SELECT 1", "HSET d1 n 1", "SELECT 0");

        Ask(first, drop, "FT._LIST").ShouldBe("OK OK i");

        Ask("SELECT 1", "DBSIZE", "SELECT 0").ShouldBe("OK 1 OK");
        Ask("KEYS *").Split(' ').ShouldBe(["dFailed", "dFiltered", "dText", "e"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("ACL SETUSER ann on nopass +@all %R~*;AUTH ann any;FT.DROPINDEX i DD", "NOPERM")]
    [InlineData("MULTI;FT.DROPINDEX i DD;EXEC", "in a transaction is not supported")]
    [InlineData("FT.DROPINDEX i definition 0", "Unknown argument")]
    public void A_refused_drop_deletes_nothing(string commands, string error)
    {
        Fill(3);

        Ask(commands.Split(';')).ShouldContain(error);

        Ask(CountAll).ShouldBe("3");
    }

    [Fact]
    public void Subscribers_see_ordinary_deletes()
    {
        Fill(1);
        var subscriber = Cluster.Connect("n1");
        Cluster.Ask(subscriber, "CONFIG SET notify-keyspace-events Eg", "SUBSCRIBE __keyevent@0__:del");

        Ask("FT.DROP i").ShouldBe("OK");

        subscriber.TakePushes().ShouldEndWith("d0");
    }
}
