using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.Backup.Publishing;

/// <summary>Sends the commands of keys one by one and without their condition.</summary>
internal static class UnstagedWrites
{
    public static async Task SendAsync(List<StagedKey> keys, SendPipeline send)
    {
        var (pipeline, bytes) = (new List<(StagedKey Key, byte[][] Words)>(), 0L);
        foreach (var key in keys)
        {
            while (key.HasCommands)
            {
                var command = key.Take(maxCost: 0);
                pipeline.Add((key, WordsOf(command.Span)));
                bytes += command.Length;
                if (pipeline.Count < KeyPublisher.CommandsAtOnce && bytes < KeyPublisher.BytesAtOnce)
                    continue;
                await FlushAsync(pipeline, send);
                bytes = 0;
            }
        }
        await FlushAsync(pipeline, send);
    }

    private static async Task FlushAsync(List<(StagedKey Key, byte[][] Words)> pipeline, SendPipeline send)
    {
        if (pipeline.Count == 0)
            return;
        foreach (var ((key, _), reply) in pipeline.Zip(await send(pipeline.ConvertAll(static sent => sent.Words))))
        {
            if (reply.IsError)
                throw new KeyRefusedException(key.Name, reply);
            key.OnPublished(reply is { Kind: ReplyKind.Integer, Integer: <= 0 } ? "0" : "1");
        }
        pipeline.Clear();
    }

    private static byte[][] WordsOf(ReadOnlySpan<byte> command)
    {
        var list = new ArgumentList();
        StagedCommands.TryRead(ref command, list);
        var (words, arguments) = (new byte[list.Count][], list.Take(0, list.Count));
        for (var i = 0; i < words.Length; i++)
            words[i] = arguments[i].ToArray();
        return words;
    }
}
