namespace KvStore.Commands.Sessions;

/// <summary>The commands that a connection has sent ahead for one key. No other client sees them.</summary>
/// <param name="id">The client's name for it.</param>
/// <param name="length">Its size when it is complete.</param>
internal sealed class Stage(byte[] id, int length)
{
    public byte[] Id => id;

    public byte[] Bytes { get; } = GC.AllocateUninitializedArray<byte>(length);

    /// <summary>How many of the bytes have arrived.</summary>
    public int Filled { get; set; }

    public long UsedAtMs { get; set; }
}

/// <summary>
/// The stages of a node's connections. They are neither logged nor replicated: a client whose stage is gone sends it
/// again. Used on the store's turn.
/// </summary>
internal sealed class Stages
{
    /// <summary>A stage that was unused for this long is dropped when another needs the room.</summary>
    private const long PatienceMs = 10_000;

    private readonly HashSet<ClientSession> _owners = [];

    /// <summary>The size of all stages.</summary>
    public long Bytes { get; private set; }

    /// <summary>Replaces a connection's stage by an empty one. False if the others leave no room.</summary>
    public bool TryBegin(ClientSession session, ReadOnlySpan<byte> id, int length, long limitBytes, long nowMs)
    {
        Drop(session);
        if (Bytes + length > limitBytes)
            _owners.Where(owner => nowMs - owner.Stage!.UsedAtMs > PatienceMs).ToList().ForEach(Drop);
        if (Bytes + length > limitBytes)
            return false;
        session.Stage = new(id.ToArray(), length);
        _owners.Add(session);
        Bytes += length;
        return true;
    }

    /// <summary>Frees a connection's stage, if it has one.</summary>
    public void Drop(ClientSession session)
    {
        if (session.Stage is not { } stage)
            return;
        Bytes -= stage.Bytes.Length;
        _owners.Remove(session);
        session.Stage = null;
    }
}
