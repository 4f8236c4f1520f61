using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Scripting.Tests;

public sealed class GarbageTests
{
    [Fact]
    public void A_script_that_is_run_again_leaves_little_to_collect()
    {
        const int rounds = 2000;
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        store.Resp("SET", "k", "value");
        var digest = store.Resp("SCRIPT", "LOAD", "return redis.call('get', KEYS[1])")[5..45];
        var request = Encoding.ASCII.GetBytes(TestStore.Encode("EVALSHA", digest, "1", "k"));
        var batch = new CommandBatch(store.Limits);
        var parser = new RequestParser(store.Limits, Commands.StoreCommands.Table);
        long before = 0;
        for (var i = 0; i < 2 * rounds; i++)
        {
            if (i == rounds)
                before = GC.GetAllocatedBytesForCurrentThread();
            parser.Parse(request, batch);
            store.Dispatcher.Run(batch, store.Session);
            batch.Output.Clear();
            batch.Reset();
        }
        ((GC.GetAllocatedBytesForCurrentThread() - before) / rounds).ShouldBeLessThan(350);
    }
}
