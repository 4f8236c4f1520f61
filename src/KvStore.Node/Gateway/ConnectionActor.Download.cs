using System.IO.Pipelines;

namespace KvStore.Node.Gateway;

/// <content>
/// A last reply that another thread writes, and that may not fit in memory. A pipe holds the writer to the client's
/// pace, and the usual timeouts of a send apply.
/// </content>
internal sealed partial class ConnectionActor
{
    private const int DownloadPortionBytes = 64 * 1024;

    private Pipe? _download;

    private static async Task WriteDownloadAsync(Func<Stream, Task> write, PipeWriter output)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        // The writer reports its own failures, and the client sees a reply without its end.
        await write(output.AsStream()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await output.CompleteAsync();
    }

    // It fails only after the actor has stopped.
    private static async Task ReadDownloadAsync(PipeReader input, IActorRef connection)
    {
        var buffer = new byte[DownloadPortionBytes];
        var length = await input.AsStream().ReadAsync(buffer);
        connection.Tell(new DownloadPortion(buffer.AsMemory(0, length)), ActorRefs.NoSender);
    }

    /// <summary>Waits for the writer.</summary>
    private bool Downloading(object message)
    {
        if (message is not DownloadPortion portion)
            return TryQueue(message) || InAnyState(message);
        if (portion.Bytes.IsEmpty)
            Close();
        else
            Send(portion.Bytes, Next.Download);
        return true;
    }

    private void ContinueDownload()
    {
        if (_download is null)
        {
            _download = new Pipe(new PipeOptions(useSynchronizationContext: false));
            _ = WriteDownloadAsync(_gateway.SendRdb!, _download.Writer);
        }
        Become(Downloading);
        _ = ReadDownloadAsync(_download.Reader, Self);
    }

    private void EndDownload() => _download?.Reader.Complete(new IOException("the client's connection has closed"));

    /// <summary>The next bytes to send; empty at the end.</summary>
    private sealed record DownloadPortion(ReadOnlyMemory<byte> Bytes) : INoSerializationVerificationNeeded;
}
