namespace KvStore.Search.Tests.Queries;

public sealed class CursorLifetimeTests : SingleNodeSpec
{
    [Theory]
    [InlineData(true, "FT.DROPINDEX i")]
    [InlineData(true, "FT.DROPINDEX i", "FT.CREATE i PREFIX 1 d SCHEMA t TAG n NUMERIC w TEXT")]
    [InlineData(true, "ACL SETUSER ann resetkeys ~d0")]
    [InlineData(false, "ACL SETUSER bob on", "FT.CREATE other SCHEMA t TAG")]
    public void A_cursor_ends_with_its_index_or_its_users_permissions(bool ends, params string[] changes)
    {
        Fill(2);
        Ask("ACL SETUSER ann on nopass +@all ~*", "AUTH ann any").ShouldBe("OK OK");
        var id = Ask("FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1").Split(' ')[^1];

        foreach (var change in changes)
            Ask(change).ShouldBe("OK");

        Ask($"FT.CURSOR READ i {id}").ShouldContain(ends ? "Cursor not found" : "2 n 1 0");
    }
}
