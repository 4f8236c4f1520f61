using KvStore.Loop;

namespace KvStore.Node.Gateway;

/// <content>Reads a socket without TLS from a callback of its loop, which saves two asynchronous layers.</content>
internal sealed partial class StreamTransport
{
    private readonly ClientStream? _plain = ReferenceEquals(input, network) ? network as ClientStream : null;

    private Action OnReadable => field ??= ReadOnce;

    private void ReadOnce()
    {
        try
        {
            var buffer = RentBuffer();
            if (!_plain!.TryRead(buffer, out var length))
                ReturnBuffer(buffer);
            else if (!Deliver(Chunk(buffer, length)))
                return;
            if (MayReadAhead)
                _plain.WhenReadable(OnReadable);
            else
                _ = ReadAfterRoomAsync();
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private async Task ReadAfterRoomAsync()
    {
        await WaitForRoomAsync();
        if (!_isClosed)
            _plain!.WhenReadable(OnReadable);
    }
}
