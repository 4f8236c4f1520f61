namespace KvStore.Hosting.Tests.Sharing;

/// <summary>
/// This assembly as a program: an application with embedded nodes that uses up its process's thread pool or heap. Each
/// argument is the HOCON of a node. It prints their gateways, and answers each line of input with one line.
/// </summary>
internal static class GreedyApplication
{
    public const string BlockPool = "block-pool";
    public const string ReadWithFullHeap = "read-with-full-heap";
    public const int HeldMiB = 430;

    public static void Main(string[] args)
    {
        var answers = Console.Out;
        Console.SetOut(Console.Error);
        var nodes = Task.WhenAll(args.Select(static hocon => KvNode.StartAsync(new() { Hocon = hocon }))).Result;
        Task.WaitAll(nodes.Select(static node => node.WaitUntilReadyAsync()));
        answers.WriteLine(string.Join(' ', nodes.Select(static node => node.Gateway)));
        while (Console.ReadLine() is { } request)
            answers.WriteLine(request == BlockPool ? Block() : ReadAsync(nodes[0].Client).Result);
    }

    // Afterwards the pool never runs anything again.
    private static string Block()
    {
        ThreadPool.GetMinThreads(out var threads, out var ports);
        ThreadPool.SetMaxThreads(threads, ports).ShouldBeTrue();
        var (blocked, never) = (new CountdownEvent(threads), new ManualResetEventSlim());
        for (var i = 0; i < threads; i++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                blocked.Signal();
                never.Wait();
            });
        }
        blocked.Wait();
        return "blocked";
    }

    private static async Task<string> ReadAsync(KvClient kv)
    {
        var value = new byte[9_000_000];
        new Random(1).NextBytes(value);
        await kv.SetAsync("large", value);
        var held = Enumerable.Range(0, HeldMiB).Select(static _ => GC.AllocateUninitializedArray<byte>(1 << 20))
            .ToList();
        using var forced = new ForcedCollections();

        var isEqual = (await kv.GetAsync("large")).ToArray().SequenceEqual(value);
        var used = await ChildApplication.InfoAsync(kv, "used_memory");

        GC.KeepAlive(held);
        return $"{isEqual} {await forced.CountAsync()} {used}";
    }
}
