namespace KvStore.Hosting.Tests;

/// <summary>Keeps a store above its memory limit until it is disposed.</summary>
internal sealed class FullStore(KvClient kv) : IAsyncDisposable
{
    public static async Task<FullStore> FillAsync(KvClient kv)
    {
        await kv.SetAsync("filler", "x");
        await kv.ExecuteAsync("CONFIG", "SET", "maxmemory", 1);
        (await Should.ThrowAsync<KvErrorException>(kv.SetAsync("filler", "y"))).Code.ShouldBe("OOM");
        return new(kv);
    }

    public async ValueTask DisposeAsync() => await kv.ExecuteAsync("CONFIG", "SET", "maxmemory", 0);
}
