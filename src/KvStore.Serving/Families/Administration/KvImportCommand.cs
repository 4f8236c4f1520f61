using System.Globalization;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.DataTypes.Json;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA IMPORT, for <c>kv restore</c>. A name is a <see cref="StorageKey"/> or an <see cref="ExpiringField"/>,
/// and an expiry of 0 is none.
/// <code>
/// IMPORT name value ms                          = OK
/// IMPORT name value ms NEWER clock incarnation  = 1 if written, 0 if the node has that version or a later one
/// IMPORT name DELETED                           = 1 if deleted, 0 if absent
/// IMPORT name DELETED NEWER clock incarnation   = likewise, but it keeps what has a later version
/// IMPORT name MEMBERS ms member value ...       = OK; see <see cref="MemberImport"/>
/// IMPORT CHECK                                  = map: key-limit, value-limit, request-limit, memory-limit (or the
///                                                 ceiling), evicts, backup-format, time, values-in-memory
/// </code>
/// To a <see cref="StringPart"/> NEWER may also reply -1: the remaining parts of that string must be left out.
/// CHECK is a form of IMPORT so that it is refused whenever an import would be: by permissions, level or a full disk.
/// </summary>
internal static class KvImportCommand
{
    internal static void Import(ref CommandContext context)
    {
        if (context.Count == 3 && context.Is(2, "CHECK"u8))
            Check(ref context);
        else if (context.Count > 3 && StorageKey.Parse(context[2]) is { Collection: KeyType.Module } name
            && context.Table.Types.RefusalOfKind(name.Member) is { } unavailable)
            context.Reply.Error(unavailable);
        else if (MemberImport.IsMeant(context.Arguments))
            MemberImport.Import(ref context);
        else if (context.Count == 5)
            Write(ref context, inBackup: null);
        else if (context.Count is 4 or 7 && context.Is(3, "DELETED"u8))
            Delete(ref context);
        else if (context.Count != 8)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (VersionAt(ref context, 5) is { } version)
            Write(ref context, version);
        else
            context.Reply.Error(Errors.Syntax);
    }

    /// <summary>False for the forms that a full node may still answer: deletions, and entries that may lose.</summary>
    internal static bool AlwaysStores(RequestArguments arguments) =>
        arguments.Count == 5 || MemberImport.IsMeant(arguments);

    private static VersionStamp? VersionAt(ref CommandContext context, int at) =>
        context.Is(at, "NEWER"u8) && TryParse(context[at + 1], out var clock) && TryParse(context[at + 2], out var id)
            ? new VersionStamp(clock, new(id))
            : null;

    private static void Delete(ref CommandContext context)
    {
        if (StorageKey.Parse(context[2]) is
            { IsExpiry: true } or { IsFieldDeadline: true } or { Collection: KeyType.Chunks })
            context.Reply.Error("ERR only the deletion of a key or a member can be imported"u8);
        else if (context.Count == 4)
            context.Reply.Integer(context.Replica.Writes.Delete(context[2]) ? 1 : 0);
        else if (VersionAt(ref context, 4) is { } version)
            context.Reply.Integer(context.Replica.Writes.DeleteOlder(context[2], version) ? 1 : 0);
        else
            context.Reply.Error(Errors.Syntax);
    }

    private static void Check(ref CommandContext context)
    {
        // One line for a whole restore. Entries are never logged.
        context.Server.OnAdministered(context.Session, "KVDATA IMPORT CHECK");
        var (memoryBytes, eviction) = context.Replica.Status.MemoryLimit;
        context.Reply.Map(8);
        context.Reply.Field("key-limit", context.Limits.MaxKeyBytes);
        context.Reply.Field("value-limit", context.Limits.MaxValueBytes);
        context.Reply.Field("request-limit", context.Limits.MaxRequestBytes);
        context.Reply.Field("memory-limit", context.Replica.Status.EffectiveLimitBytes);
        context.Reply.Field(
            "evicts", memoryBytes > 0 && eviction != EvictionPolicy.NoEviction && !eviction.IsVolatile());
        context.Reply.Field("backup-format", BackupFormat.Version);
        context.Reply.Field("time", context.Replica.Data.NowMs);
        context.Reply.Field("values-in-memory", context.Replica.Cold.LimitBytes);
    }

    private static void Write(ref CommandContext context, VersionStamp? inBackup)
    {
        if (!context.TryInteger(4, out var expiresAtMs))
            return;
        if (ImportedEntry.RefusalOf(context[2], context[3].Length, context.Limits) is { } refusal)
        {
            context.ExceedLimit(refusal);
        }
        else if (StorageKey.Parse(context[2]).Collection == KeyType.Chunks)
        {
            WritePart(ref context, inBackup, expiresAtMs);
        }
        else if (StorageKey.Parse(context[2]) is { Collection: KeyType.Json } name
            && !JsonType.IsValid(name.Member, context[3]))
        {
            context.Reply.Error("ERR the JSON document is malformed"u8);
        }
        else if (StorageKey.Parse(context[2]) is { Collection: KeyType.Module } part
            && context.Table.Types.ModuleOf(part.Member[0]) is { } module && !module.IsValid(part.Member, context[3]))
        {
            context.Reply.Error($"ERR the part of a {module.View.Title} is malformed");
        }
        else if (inBackup is { } version && IsOutdated(context.Replica.Data, context[2], version, expiresAtMs))
        {
            context.Reply.Integer(0);
        }
        // Not by the flag DenyOom: a full node must still answer CHECK, and a skipped entry must evict nothing.
        else if (!context.Keyspace.MakeRoom())
        {
            context.ExceedLimit(Errors.NoRoom(in context));
        }
        else
        {
            StoreJoined(ref context, inBackup, expiresAtMs);
            if (inBackup is null)
                context.Reply.Ok();
            else
                context.Reply.Integer(1);
        }
    }

    private static void WritePart(ref CommandContext context, VersionStamp? inBackup, long expiresAtMs)
    {
        var part = new StringPart(context[3]);
        if (!part.IsValid())
        {
            context.Reply.Error(ImportedEntry.MalformedPart);
            return;
        }
        var data = context.Replica.Data;
        if (inBackup is { } version)
            expiresAtMs = LaterExpiry(data, KeyOf(context[2]), version) ?? expiresAtMs;
        var import = new StringImport(data, StorageKey.Parse(context[2]), part, expiresAtMs, inBackup);
        if (import.Plan() > PartEffect.None && !context.Keyspace.MakeRoom())
        {
            context.ExceedLimit(Errors.NoRoom(in context));
            return;
        }
        // Again, because the key itself may have been evicted.
        var effect = import.Plan();
        if (effect > PartEffect.None)
            import.Write(replaces: effect == PartEffect.Replace);
        if (inBackup is not null)
            context.Reply.Integer(effect switch { PartEffect.Superseded => -1, PartEffect.None => 0, _ => 1 });
        else if (effect == PartEffect.Superseded)
            context.Reply.Error("ERR the string was replaced, deleted or evicted while it was restored"u8);
        else
            context.Reply.Ok();
    }

    private static bool IsOutdated(ReplicaData data, ReadOnlySpan<byte> name, VersionStamp inBackup, long expiresAtMs)
    {
        name = ExpiringField.Split(name, out var fieldMs);
        if (fieldMs != 0 && fieldMs <= data.NowMs)
            return true;
        if (OtherCollection(data, name).Count > 0)
            return data.NewestVersion(KeyOf(name)) > inBackup;
        var newest = data.NewestVersion(name);
        if (newest != inBackup)
            return newest > inBackup;
        // The same value with another deadline was renewed where the backup was made. The node's own renewal wins.
        return data.Live.RuleOf(name).Exists
            || (data.Live.FieldDeadlineOf(name) is not 0 and var ownMs && ownMs <= data.NowMs)
            || (expiresAtMs != 0 && expiresAtMs <= data.NowMs)
            || (data.Live.TryGet(name, out var entry) && entry.ExpiresAtMs == expiresAtMs);
    }

    private static void StoreJoined(ref CommandContext context, VersionStamp? inBackup, long expiresAtMs)
    {
        var data = context.Replica.Data;
        var name = ExpiringField.Split(context[2], out var fieldMs);
        // Like an expired key, it is left out, and replaces nothing.
        if (fieldMs != 0 && fieldMs <= data.NowMs)
            return;
        if (inBackup is { } version)
        {
            if (data.Live.TryGet(name, out var same) && same.Version == version)
            {
                data.Writes.SetExpiry(KeyOf(name), expiresAtMs);
                return;
            }
            // As for a key, a later renewal or HPERSIST applies to the backup's value too.
            if (data.Live.FieldDeadlineAfter(name, version) is { } laterMs && (laterMs == 0 || laterMs > data.NowMs))
                fieldMs = laterMs;
        }
        var hasBegun = fieldMs != 0 && data.Scope.TryBeginCommand();
        Store(ref context, name, context[3], inBackup, expiresAtMs);
        if (fieldMs != 0)
            data.Writes.SetFieldDeadline(name, fieldMs);
        if (hasBegun)
            data.Scope.EndTransaction();
    }

    internal static void Store(
        ref CommandContext context, scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value,
        VersionStamp? inBackup, long expiresAtMs)
    {
        var data = context.Replica.Data;
        RemoveOtherCollection(data, name, keepsKeyVersion: inBackup is not null);
        if (inBackup is { } version)
            expiresAtMs = LaterExpiry(data, name, version) ?? expiresAtMs;
        context.Data.Import(name, value, expiresAtMs);
        // A member takes its collection's deadline. That is extended if the backup's is later, and never shortened,
        // which would lose the other members early.
        if (StorageKey.NamesMember(name) && data.Live.TryGet(name, out var member) && member.ExpiresAtMs != 0
            && (expiresAtMs == 0 || expiresAtMs > member.ExpiresAtMs))
            data.Writes.SetExpiry(KeyOf(name), expiresAtMs);
    }

    // Members of another type would hide the imported ones, or be hidden and come back later.
    private static void RemoveOtherCollection(ReplicaData data, ReadOnlySpan<byte> name, bool keepsKeyVersion)
    {
        while (OtherCollection(data, name) is { Count: > 0 } other)
        {
            if (!keepsKeyVersion)
            {
                data.Writes.Delete(KeyOf(name));
                return;
            }
            // One by one, because a tombstone of the key would outdate the remaining members of the backup.
            var owner = StorageKey.Parse(name);
            var members = new List<byte[]>(other.Count);
            foreach (var member in other)
                members.Add(new StorageKey(owner.Database, owner.Key, other.Type, member.Name).ToArray());
            members.ForEach(member => data.Writes.Delete(member));
        }
    }

    /// <summary>The collection under a member's key if it is of another type or module; otherwise empty.</summary>
    private static MemberList OtherCollection(ReplicaData data, ReadOnlySpan<byte> name) =>
        StorageKey.NamesMember(name) && data.Members(KeyOf(name), out var type) is var members
        && StorageKey.Parse(name) is var member
        && (type != member.Collection
            || (type == KeyType.Module && !member.Member.StartsWith(ModuleMembers.KindOf(members))))
            ? members
            : default;

    /// <summary>The deadline that the key was given after the backup's entry was written; null for none.</summary>
    private static long? LaterExpiry(ReplicaData data, ReadOnlySpan<byte> name, VersionStamp inBackup)
    {
        var rule = data.Live.RuleOf(name);
        if (rule.Version > inBackup && !rule.HasPassed(data.NowMs))
            return rule.DeadlineMs;
        if (!StorageKey.NamesMember(name))
            return null;
        // A member that came back without the expiry of its collection would keep that alive for ever.
        var key = KeyOf(name);
        return data.Live.ExpiryOfCollection(key) is > 0 and var expiresAtMs && data.NewestVersion(key) > inBackup
            ? expiresAtMs
            : null;
    }

    private static byte[] KeyOf(ReadOnlySpan<byte> name) => StorageKey.Parse(name).Owner.ToArray();

    private static bool TryParse(ReadOnlySpan<byte> text, out ulong number) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
