namespace KvStore.Engine.Tests.Transport;

/// <summary>Frames on a connection that a test drives itself.</summary>
internal static class RawFrames
{
    public static byte[] Message(byte[] content)
    {
        byte[] frame = [0, 0, 0, 0, (byte)FrameKind.Message, .. content, 0, 0, 0, 0];
        FrameChecksum.Seal(frame);
        return frame;
    }

    /// <summary>The whole frames in a stream, without their lengths.</summary>
    public static IEnumerable<byte[]> Split(byte[] stream)
    {
        for (var at = 0; at + 4 <= stream.Length;)
        {
            var end = at + 4 + BitConverter.ToInt32(stream, at);
            if (end <= stream.Length)
                yield return stream[(at + 4)..end];
            at = end;
        }
    }

    /// <summary>All that arrives until the other end closes or resets the connection.</summary>
    public static async Task<byte[]> ReadToEndAsync(Stream stream)
    {
        using var heard = new MemoryStream();
        try
        {
            await stream.CopyToAsync(heard).WaitAsync(TestNode.Patience);
        }
        catch (IOException)
        {
            // Reset.
        }
        await stream.DisposeAsync();
        return heard.ToArray();
    }
}
