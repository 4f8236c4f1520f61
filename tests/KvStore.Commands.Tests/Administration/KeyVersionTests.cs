namespace KvStore.Commands.Tests.Administration;

public sealed class KeyVersionTests : IDisposable
{
    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_key_is_none_then_has_a_version_and_leaves_a_tombstone()
    {
        Version("k").ShouldBe(
            "type none clock (nil) time (nil) writer (nil) expires -1 members 0 digest (nil) group g1");
        _store.Send("SET k v PX 5000\n");
        Version("k").ShouldMatch(
            @"^type string clock 1795000000000\.\d+ time 1795000000000 writer node expires 1795000005000 members 0 "
            + "digest [0-9a-f]{16} group g1$");
        _store.Send("DEL k\n");
        Version("k").ShouldMatch(@"^type deleted clock 1795000000000\.\d+ .* expires -1 members 0 digest \(nil\)");
    }

    [Fact]
    public void The_digest_of_a_collection_follows_its_contents_and_not_their_order()
    {
        _store.Send("HSET a x 1 y 2\nHSET b y 2 x 1\nHSET c x 2 y 1\nXADD s * f v\n");
        Digest("a").ShouldBe(Digest("b"));
        Digest("a").ShouldNotBe(Digest("c"));
        Version("s").ShouldContain("members 1 ");
    }

    [Fact]
    public void A_huge_collection_has_no_digest()
    {
        for (var member = 0; member < 17; member++)
            _store.Resp("HSET", "h", $"{member}", new string('v', 1024 * 1024));
        Version("h").ShouldContain("members 17 digest (nil)");
    }

    [Fact]
    public void A_user_needs_read_permission_on_the_key()
    {
        _store.Send("ACL SETUSER ann on nopass +@read %R~a* %W~b*\nAUTH ann x\n");
        Version("a").ShouldStartWith("type none");
        Version("b").ShouldContain("NOPERM");
    }

    private string Version(string key) => _store.Send($"KVDATA VERSION {key}\n").ReplaceLineEndings(" ").TrimEnd();

    private string Digest(string key) => Version(key).Split(' ')[^3];
}
