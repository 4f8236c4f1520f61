using System.Globalization;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.DataTypes.SortedSets;
using KvStore.Protocol.Resp;
using KvStore.Protocol.Text;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// CONFLICTS: what last writer wins has thrown away, as this node has seen it, newest first.
/// <code>
/// CONFLICTS [n] = array of map: key, field (the name of a member, or null), database, cut (boolean), winner,
///                 winner-version, loser, loser-version, at-ms, possible (boolean), and type for a member;
///                 then winner-kind, winner-value, winner-bytes, and the same three of the loser
/// kind          = "value", "deleted", "unknown" or "hidden"; value and bytes are null unless it is "value"
/// text          = a line each: time, "conflict" or "possible", winner, "over", loser, key
/// version       = Unix milliseconds "." counter "@" incarnation id
/// </code>
/// A winner or loser is the name of the node that accepted it, or its incarnation id where no replica is registered
/// with that any more. A user gets only the conflicts on keys that they may read.
/// </summary>
internal static class ConflictCommands
{
    private const int DefaultCount = 10;

    public static void Conflicts(ref CommandContext context)
    {
        long count = DefaultCount;
        if (context.Count > 2)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        if (context.Count == 2 && !context.TryInteger(1, out count))
            return;
        if (count < 0)
        {
            context.Reply.Error("ERR value is out of range, must be positive"u8);
            return;
        }
        var (user, command) = (context.Session.User, context.Spec.Ordinal);
        var first = context.Count > 1 ? context[1].ToArray() : [];
        var conflicts = context.Replica.Status.Conflicts.Last(int.MaxValue)
            .Where(conflict => ConflictAccess.MaySeeKey(user, command, first, conflict))
            .Take((int)Math.Min(count, int.MaxValue)).ToList();
        context.Reply.Array(conflicts.Count);
        foreach (var conflict in conflicts)
        {
            if (context.Reply.Format == ReplyFormat.Text)
                WriteLine(in context, conflict);
            else
                WriteMap(in context, conflict);
        }
    }

    private static void WriteMap(ref readonly CommandContext context, Conflict conflict)
    {
        var reply = context.Reply;
        var entry = StorageKey.Parse(conflict.Key.Span);
        var hasType = entry.Collection.IsCollection();
        var isShown = ConflictAccess.MaySeeContents(in context, entry);
        reply.Map(hasType ? 17 : 16);
        reply.Bulk("key"u8);
        reply.Bulk(entry.Key);
        reply.Bulk("field"u8);
        if (entry.IsMember && isShown)
            reply.Bulk(entry.Member);
        else
            reply.Null();
        reply.Field("database", entry.Database);
        reply.Field("cut", conflict.IsCut);
        WriteVersion(in context, "winner", conflict.Winner);
        WriteVersion(in context, "loser", conflict.Loser);
        reply.Field("at-ms", conflict.AtMs);
        reply.Field("possible", conflict.IsPossible);
        if (hasType)
            reply.Field("type", Encoding.ASCII.GetString(context.Table.Types.NameOf(entry.Collection, entry.Member)));
        WriteValue(reply, "winner", isShown ? conflict.Values.Winner : null, entry.Collection);
        WriteValue(reply, "loser", isShown ? conflict.Values.Loser : null, entry.Collection);
    }

    private static void WriteValue(ReplyWriter reply, string side, ConflictValue? value, KeyType collection)
    {
        reply.Field(side + "-kind", value switch
        {
            null => "hidden",
            { Start: not null } => "value",
            { IsDeletion: true } => "deleted",
            _ => "unknown",
        });
        reply.Bulk(side + "-value");
        if (value is not { Start: { } start, Length: var length })
        {
            reply.Null();
            reply.Bulk(side + "-bytes");
            reply.Null();
            return;
        }
        if (collection == KeyType.SortedSet)
        {
            start = Encoding.ASCII.GetBytes(Score.Read(start).ToString("R", CultureInfo.InvariantCulture));
            length = start.Length;
        }
        reply.Bulk(start);
        reply.Field(side + "-bytes", length);
    }

    private static void WriteVersion(ref readonly CommandContext context, string field, VersionStamp version)
    {
        context.Reply.Field(field, NameOf(in context, version));
        context.Reply.Field(field + "-version", version.ToString());
    }

    // A key that a return has restored won over no known write.
    private static string NameOf(ref readonly CommandContext context, VersionStamp version) =>
        version == VersionStamp.None ? "expiry-or-deletion" : context.Replica.Status.NameOf(version.Incarnation);

    private static void WriteLine(ref readonly CommandContext context, Conflict conflict)
    {
        var winner = NameOf(in context, conflict.Winner);
        var loser = NameOf(in context, conflict.Loser);
        var kind = conflict.IsPossible ? "possible" : "conflict";
        var line = Encoding.UTF8.GetBytes(
            $"{DateTimeOffset.FromUnixTimeMilliseconds(conflict.AtMs):yyyy-MM-ddTHH:mm:ss.fffZ} {kind} {winner} over {loser} ");
        var entry = StorageKey.Parse(conflict.Key.Span);
        var name = EntryText.Of(
            ConflictAccess.MaySeeContents(in context, entry) ? conflict.Key.Span : entry.Owner.ToArray());
        context.Reply.Simple([.. line, .. Encoding.UTF8.GetBytes(name), .. conflict.IsCut ? "..."u8 : ""u8]);
    }
}
