using KvStore.Core.Binary;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The groups that may run a resumable session's commands. Each of them has the whole list before one of them runs any,
/// so any of them can say whose receipts are needed.
/// <code>epoch 8, { name }</code>
/// </summary>
/// <param name="Epoch">Of the slot map when the session began.</param>
/// <param name="Groups">Their names.</param>
internal sealed record SessionMembers(long Epoch, IReadOnlyList<string> Groups)
{
    public static SessionMembers None { get; } = new(long.MaxValue, []);

    public static SessionMembers Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return None;
        var from = ByteReader.OfSpan(bytes, "members of a session");
        var (epoch, groups) = (from.Int64(), new List<string>());
        while (!from.IsEmpty)
            groups.Add(from.ShortText());
        return new(epoch, groups);
    }

    public SessionMembers With(SessionMembers other) =>
        new(Math.Min(Epoch, other.Epoch), [.. Groups.Union(other.Groups, StringComparer.Ordinal)]);

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Int64(Epoch);
        foreach (var group in Groups)
            to.ShortText(group);
        return to.ToArray();
    }
}
