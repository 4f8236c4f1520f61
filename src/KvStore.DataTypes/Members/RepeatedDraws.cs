using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Members;

/// <summary>
/// Draws far more members than a collection has, in slices. It draws from a copy, so the reply is still of one moment.
/// </summary>
internal sealed class RepeatedDraws(IKeyspace keyspace, MemberValueWriter? writeValue)
{
    /// <summary>Fewer take some tens of milliseconds, and are drawn at once.</summary>
    private const int LeastDraws = 1_000_000;

    /// <summary>Copying a member costs several draws.</summary>
    private const int LeastDrawsPerMember = 8;

    private const int BytesPerStep = 4_096;

    /// <summary>Two arrays, and their place in the list.</summary>
    private const int MemberOverheadBytes = 64;

    private readonly List<(byte[] Name, byte[] Value)> _members = [];

    public static bool IsWorthwhile(long draws, int members) =>
        draws >= Math.Max(LeastDraws, (long)LeastDrawsPerMember * members);

    /// <summary>Runs the first slice. The command must begin with <see cref="SteppedRead.TryResume"/>.</summary>
    public static void Start(ref CommandContext context, MemberList members, long draws, MemberValueWriter? writeValue)
    {
        var (drawing, copies) = (new RepeatedDraws(context.Keyspace, writeValue), new CopiedMembers(context.Keyspace));
        foreach (var member in members)
            drawing._members.Add((copies.Copy(member.Name), writeValue is null ? [] : copies.Copy(member.Value)));
        var shortestName = drawing._members.Min(static member => member.Name.Length);
        context.Reply.ThrowIfTooLong(draws * ReplyMeter.SizeOf(context.Reply, shortestName));
        SteppedRead.Start(ref context, read => drawing.Write(read, draws));
    }

    private IEnumerable<Step> Write(SteppedRead read, long draws)
    {
        read.Hold(_members.Sum(static member => (long)MemberOverheadBytes + member.Name.Length + member.Value.Length));
        var isPaired = writeValue is not null && read.Reply.Format == ReplyFormat.Resp3;
        read.Count = (int)(writeValue is null || isPaired ? draws : 2 * draws);
        while (draws > 0)
        {
            var (reply, meter) = (read.Reply, ReplyMeter.Unmeasured);
            for (var start = reply.WrittenBytes; draws > 0 && reply.WrittenBytes - start < BytesPerStep; draws--)
            {
                var (name, value) = _members[RandomMembers.Draw(keyspace, _members.Count)];
                if (isPaired)
                    reply.Array(2);
                reply.Bulk(name);
                writeValue?.Invoke(reply, ref meter, value);
            }
            yield return default;
        }
    }
}
