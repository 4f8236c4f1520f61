using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// <c>KVDATA IMPORT name MEMBERS ms member value ...</c> has the effect of importing each member in turn, but writes a
/// <see cref="MemberRun"/>. The name is that of a member, without the member's own part.
/// </summary>
internal static class MemberImport
{
    private const int FirstAt = 5;

    public static bool IsMeant(RequestArguments arguments) =>
        arguments.Count > FirstAt && arguments.Count % 2 == 1
        && Ascii.EqualsIgnoreCase(arguments[3], "MEMBERS"u8);

    public static void Import(ref CommandContext context)
    {
        var key = StorageKey.Parse(context[2]);
        if (!MemberRun.Supports(key.Collection) || !key.Member.IsEmpty)
        {
            context.Reply.Error("ERR MEMBERS needs a hash, set, sorted set, list or stream"u8);
            return;
        }
        if (!context.TryInteger(4, out var expiresAtMs))
            return;
        if ((RefusalOf(in context) ?? (context.Keyspace.MakeRoom() ? null : Errors.NoRoom(in context))) is { } refusal)
        {
            context.ExceedLimit(refusal);
            return;
        }
        var data = context.Replica.Data;
        var hasBegun = data.Scope.TryBeginCommand();
        // The first one replaces a key of another type, and extends the deadline.
        var first = new StorageKey(key.Database, key.Key, key.Collection, context[FirstAt]).ToArray();
        KvImportCommand.Store(ref context, first, context[FirstAt + 1], inBackup: null, expiresAtMs);
        using (var batch = data.Writes.NewBatch(key.Collection, EntryKind.Value))
        {
            var repeated = Collect(in context, batch);
            data.Writes.Write(key.Owner, batch, expiresAtMs);
            foreach (var at in repeated)
            {
                var name = new StorageKey(key.Database, key.Key, key.Collection, context[at]).ToArray();
                data.Writes.Set(name, context[at + 1], expiresAtMs);
            }
        }
        if (hasBegun)
            data.Scope.EndTransaction();
        context.Reply.Ok();
    }

    private static string? RefusalOf(ref readonly CommandContext context)
    {
        // A run that cannot be merged whole is written member by member.
        WriteLimit.Check(context[2].Length, (context.Count - FirstAt) / 2);
        var longest = 0L;
        for (var i = FirstAt; i < context.Count; i += 2)
            longest = Math.Max(longest, (long)context[i].Length + context[i + 1].Length);
        return longest > context.Limits.MaxValueBytes
            ? RequestError.FieldTooLong(longest, context.Limits).Message
            : ImportedEntry.RefusalOf(context[2], valueLength: 0, context.Limits);
    }

    // The members of a run must differ, but an inexact backup may have one twice. Returns the places of the repeats.
    private static List<int> Collect(ref readonly CommandContext context, MemberBatch batch)
    {
        var (seen, repeated) = (new HashSet<ulong>(context.Count / 2), new List<int>());
        for (var i = FirstAt + 2; i < context.Count; i += 2)
        {
            if (seen.Add(StorageKey.Hash(context[i], seed: 1)))
                batch.Add(context[i], context[i + 1]);
            else
                repeated.Add(i);
        }
        return repeated;
    }
}
