using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;
using KvStore.Protocol.Text;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA DIGEST: what two nodes compare to find where they differ, from the whole down to single keys.
/// <code>
/// DIGEST                    = map: name, gateway, ready (boolean), keys, entries (with tombstones),
///                             floor (the flush version), digest (32 hex digits), vector
/// DIGEST PARTITIONS         = array of 64 digests; with the floor they make up the one of the whole
/// DIGEST SLOTS partition    = array of 256 digests, of slots 256 × partition and up
/// DIGEST KEYS slot [cursor] = array: next cursor ("0" at the end), array of array: key, version,
///                             kind (value, deleted or expired), hash (16 hex digits)
/// </code>
/// A page of keys may be empty before the end, as SCAN's may: the keys of a slot lie among those of its partition. In
/// the text format each field and each key is a line. With several groups, the map of DIGEST also has group.
/// </summary>
internal static class KvDigestCommands
{
    private const int SlotsPerPartition = Slot.Count / Keyspace.Partitions;

    /// <summary>
    /// Keys of one page, give or take a bucket: a page is a few kilobytes, and a slot has seldom more.
    /// </summary>
    private const int KeysPerPage = 100;

    /// <summary>Bytes of keys of one page: keys may be long.</summary>
    private const int KeyBytesPerPage = 256 * 1024;

    /// <summary>Entries that one call passes, at well under a millisecond: other clients wait meanwhile.</summary>
    private const int EntriesPerCall = 4096;

    private const int EntriesPerStep = 64;

    public static void Digest(ref CommandContext context)
    {
        if (context.Count == 2)
            Whole(ref context);
        else if (context.Count == 3 && context.Is(2, "PARTITIONS"u8))
            Partitions(ref context);
        else if (context.Count == 4 && context.Is(2, "SLOTS"u8))
            Slots(ref context);
        else if (context.Count is 4 or 5 && context.Is(2, "KEYS"u8))
            Keys(ref context);
        else
            context.Reply.Error(Errors.Syntax);
    }

    private static void Whole(ref CommandContext context)
    {
        var (keys, digests) = (context.KeyCount, context.Replica.Data);
        var reply = context.Reply;
        if (reply.Format == ReplyFormat.Text)
        {
            reply.Array(8);
            reply.Line($"name: {context.Server.NodeName}");
            reply.Line($"gateway: {context.Data.Gateway}");
            reply.Line($"ready: {(context.Server.Loading ? "no" : "yes")}");
            reply.Line($"keys: {keys}");
            reply.Line($"entries: {digests.EntryCount}");
            reply.Line($"floor: {digests.Flushes.Newest}");
            reply.Line($"digest: {Hex(digests.Digest())}");
            reply.Line($"vector: {context.Replica.Status.Vector()}");
            return;
        }
        var shards = ShardStatus.Of(context.Replica);
        // Spares do not count: they store nothing.
        var isOneOfSeveral = shards.Groups.Count > 1;
        reply.Map(isOneOfSeveral ? 9 : 8);
        if (isOneOfSeveral)
            reply.Field("group", shards.Group);
        reply.Field("name", context.Server.NodeName);
        reply.Field("gateway", context.Data.Gateway);
        reply.Field("ready", !context.Server.Loading);
        reply.Field("keys", keys);
        reply.Field("entries", digests.EntryCount);
        reply.Field("floor", digests.Flushes.Newest.ToString());
        reply.Field("digest", Hex(digests.Digest()));
        reply.Field("vector", context.Replica.Status.Vector().ToString());
    }

    private static void Partitions(ref CommandContext context)
    {
        context.Reply.Array(Keyspace.Partitions);
        for (var partition = 0; partition < Keyspace.Partitions; partition++)
            context.Reply.Bulk(Hex(context.Replica.Data.PartitionDigest(partition)));
    }

    private static void Slots(ref CommandContext context)
    {
        if (!TryNumber(ref context, 3, Keyspace.Partitions, "partition", out var partition))
            return;
        context.Reply.Array(SlotsPerPartition);
        for (var slot = 0; slot < SlotsPerPartition; slot++)
            context.Reply.Bulk(Hex(context.Replica.Data.SlotDigest((partition * SlotsPerPartition) + slot)));
    }

    private static void Keys(ref CommandContext context)
    {
        if (!TryNumber(ref context, 3, Slot.Count, "slot", out var slot))
            return;
        var cursor = 0UL;
        if (context.Count == 5 && !ScanCursor.TryRead(ref context, 4, out cursor))
            return;
        var page = new Page();
        var passed = 0;
        do
        {
            cursor = context.Replica.Data.ScanSlot(slot, cursor, EntriesPerStep, ref page);
            passed += EntriesPerStep;
        }
        while (cursor != 0
            && passed < EntriesPerCall
            && page.Entries.Count < KeysPerPage
            && page.KeyBytes < KeyBytesPerPage);
        Write(context.Reply, cursor, page.Entries);
    }

    private static void Write(ReplyWriter reply, ulong cursor, List<Found> entries)
    {
        var isText = reply.Format == ReplyFormat.Text;
        reply.Array(isText ? entries.Count + 1 : 2);
        reply.Bulk($"{cursor}");
        if (!isText)
            reply.Array(entries.Count);
        foreach (var (key, version, kind, hash) in entries)
        {
            var kindName = kind.ToString().ToLowerInvariant();
            if (isText)
            {
                reply.Simple(
                    [
                        .. Encoding.ASCII.GetBytes($"{version} {kindName} {hash:x16} "),
                        .. Encoding.UTF8.GetBytes(EntryText.Of(key)),
                    ]);
                continue;
            }
            reply.Array(4);
            reply.Bulk(key);
            reply.Bulk(version.ToString());
            reply.Bulk(kindName);
            reply.Bulk($"{hash:x16}");
        }
    }

    private static bool TryNumber(ref CommandContext context, int index, int end, string what, out int number)
    {
        number = 0;
        if (!context.TryInteger(index, out var value))
            return false;
        if (value < 0 || value >= end)
        {
            context.Reply.Error($"ERR there is no {what} {value}: the valid range is 0 to {end - 1}");
            return false;
        }
        number = (int)value;
        return true;
    }

    private static string Hex(UInt128 digest) => $"{digest:x32}";

    /// <summary>What a digest's term is made of, and the key as it was when the walk came by.</summary>
    private readonly record struct Found(byte[] Key, VersionStamp Version, EntryKind Kind, ulong Hash);

    /// <summary>Copies what a walk finds: the reply's head says how many there are.</summary>
    private sealed class Page : IEntryVisitor
    {
        public List<Found> Entries { get; } = [];

        public int KeyBytes { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            Entries.Add(new Found(key.ToArray(), entry.Version, entry.Kind, ContentHash.OfEntry(entry)));
            KeyBytes += key.Length;
        }
    }
}
