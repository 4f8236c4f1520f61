using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// KVDATA VERSION: a key as this node's own replica has it, so that replicas can be compared.
/// <code>
/// VERSION key = map: type, clock, time, writer, expires, members, digest, group
/// clock       = Unix milliseconds "." counter, of the newest write to the key or to one of its members
/// </code>
/// The type is that of TYPE, or "deleted" while a tombstone remains. Clock, time and writer are null for "none". The
/// digest covers the type, names and values, but no versions or expiry. It is null without a value, or for a large one.
/// </summary>
internal static class KvVersionCommand
{
    /// <summary>With <see cref="MaxBytes"/>, a few milliseconds of hashing, in which other clients wait.</summary>
    private const int MaxMembers = 64 * 1024;

    private const int MaxBytes = 16 * 1024 * 1024;

    public static void Version(ref CommandContext context)
    {
        var (data, reply) = (context.Replica.Data, context.Reply);
        var name = new StorageKey(context.Session.Database, context[2]).ToArray();
        var members = data.Members(name, out var type);
        var isString = context.Keyspace.TryGet(context[2], out var value, out _);
        var version = data.NewestVersion(name);
        var isKnown = version > data.Flushes.Of(name);
        var expiresAtMs = isString ? value.ExpiresAtMs : members.ExpiresAtMs;
        var digest = isString ? DigestOf(value) : DigestOf(members);
        reply.Map(8);
        reply.Field("type", type == KeyType.None && isKnown
            ? "deleted"
            : Encoding.ASCII.GetString(context.Table.Types.NameOf(context.Keyspace, context[2])));
        WriteVersion(in context, isKnown ? version : null);
        reply.Field("expires", expiresAtMs == 0 ? -1 : expiresAtMs);
        reply.Field("members", isString ? 0 : type == KeyType.Stream ? new EntryList(members).Count : members.Count);
        if (digest is { } hash)
            reply.Field("digest", $"{hash:x16}");
        else
            WriteNull(reply, "digest");
        reply.Field("group", context.Replica.Groups.Map.OwnerOf(context.Replica.Groups.Map.Pins.PlaceOf(name)).Name);
    }

    private static void WriteVersion(ref readonly CommandContext context, VersionStamp? stamp)
    {
        var reply = context.Reply;
        if (stamp is not { } version)
        {
            WriteNull(reply, "clock");
            WriteNull(reply, "time");
            WriteNull(reply, "writer");
            return;
        }
        reply.Field("clock", $"{version.UnixMs}.{version.Clock & ((1UL << HybridClock.CounterBits) - 1)}");
        reply.Field("time", version.UnixMs);
        reply.Field("writer", context.Replica.Status.NameOf(version.Incarnation));
    }

    private static void WriteNull(ReplyWriter reply, string field)
    {
        reply.Bulk(field);
        reply.Null();
    }

    private static ulong? DigestOf(in StoredString value) =>
        value.Length <= MaxBytes ? ContentHash.OfValue(value.Value) : null;

    // A sum, because the members of hashes and sets are in another order on each replica.
    private static ulong? DigestOf(MemberList members)
    {
        if (members.Count is 0 or > MaxMembers)
            return null;
        var (sum, bytes) = ((ulong)members.Type, 0L);
        foreach (var member in members)
        {
            bytes += member.Name.Length + member.Value.Length;
            if (bytes > MaxBytes)
                return null;
            sum += ByteHash.Of(member.Value, seed: ContentHash.OfValue(member.Name));
        }
        return sum;
    }
}
