namespace KvStore.Commands.Tests.Bloom;

public sealed class SketchRoomTests : IDisposable
{
    private readonly TestStore _store = new(settings: new() { MemoryLimitBytes = 5_000_000 });

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("BF.RESERVE k 0.001 #")]
    [InlineData("BF.INSERT k CAPACITY # ITEMS a")]
    [InlineData("CF.RESERVE k #")]
    [InlineData("CF.INSERT k CAPACITY # ITEMS a")]
    [InlineData("CMS.INITBYDIM k # 2")]
    [InlineData("TOPK.RESERVE k 5 # 2 0.9")]
    public void One_that_could_never_be_filled_is_refused(string command)
    {
        Create("10000000").ShouldContain("OOM its full size");

        _store.Send("EXISTS k\n").ShouldBe("0\n");
        Create("10000").ShouldNotContain("OOM");

        string Create(string size) => _store.Send(command.Replace("#", size, StringComparison.Ordinal) + "\n");
    }
}
