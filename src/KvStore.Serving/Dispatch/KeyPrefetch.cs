using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Dispatch;

/// <summary>Prefetches the first keys of a pipeline's next commands into the processor's cache.</summary>
internal static class KeyPrefetch
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsDue(CommandBatch batch) =>
        batch.Next % Keyspace.MaxAhead == 0 && batch.Count - batch.Next > 1;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void Run(CommandBatch batch, IKeyspace keyspace, int maxKeyBytes)
    {
        var end = Math.Min(batch.Next + Keyspace.MaxAhead, batch.Count);
        for (var i = batch.Next; i < end; i++)
        {
            ref readonly var request = ref batch[i];
            if (request.Command is not CommandSpec spec || request.ArgumentCount < 2)
                continue;
            var arguments = batch.ArgumentsOf(in request);
            if (spec.Keys.First == 1)
                keyspace.FetchAhead(arguments[1]);
            else if (spec.ExecutesOthers && HasScriptKey(arguments, maxKeyBytes))
                keyspace.FetchAhead(arguments[3]);
        }

        keyspace.FetchRecordsAhead();
    }

    // EVAL script numkeys key ..., of which the parser does not limit the key.
    private static bool HasScriptKey(RequestArguments arguments, int maxKeyBytes) =>
        arguments.Count > 3 && arguments[2] is not [(byte)'0'] && arguments[3].Length <= maxKeyBytes;
}
