namespace KvStore.Serving.Sessions;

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

    /// <summary>The name of the user who began it.</summary>
    public required string User { get; init; }

    public required bool IsOfOperator { get; init; }
}

/// <summary>The limits on a user's stages.</summary>
/// <param name="NodeBytes">The most for all stages of the node.</param>
/// <param name="UserBytes">The most for all stages of this user.</param>
/// <param name="IsForOperator">True if the user may restore backups, and so may displace others.</param>
internal readonly record struct StageRoom(long NodeBytes, long UserBytes, bool IsForOperator);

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
    public bool TryBegin(ClientSession session, ReadOnlySpan<byte> id, int length, StageRoom room, long nowMs)
    {
        var user = session.User.Name;
        Drop(session);
        if (!Fits(length, user, room))
            DropAll(stage => nowMs - stage.UsedAtMs > PatienceMs);
        if (!Fits(length, user, room) && room.IsForOperator)
            DropAll(static stage => !stage.IsOfOperator);
        if (!Fits(length, user, room))
            return false;
        session.Stage = new(id.ToArray(), length) { User = user, IsOfOperator = room.IsForOperator };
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

    private bool Fits(int length, string user, StageRoom room)
    {
        var own = _owners.Select(static owner => owner.Stage!).Where(stage => stage.User == user);
        return Bytes + length <= room.NodeBytes
            && own.Sum(static stage => (long)stage.Bytes.Length) + length <= room.UserBytes;
    }

    private void DropAll(Func<Stage, bool> matches) =>
        _owners.Where(owner => matches(owner.Stage!)).ToList().ForEach(Drop);
}
