using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Collections;

/// <summary>Writes and reads the members of the key "k".</summary>
internal static class TestMembers
{
    public static byte[] NameOf(KeyType type, string member) =>
        new StorageKey(0, "k"u8, type, Encoding.ASCII.GetBytes(member)).ToArray();

    /// <summary>Writes an entry; a null value is a deletion.</summary>
    public static ApplyOutcome Write(this Keyspace keyspace, byte[] name, string? value, ulong clock, long ownMs = 0)
    {
        var kind = value is null ? EntryKind.Deleted : EntryKind.Value;
        var entry = new EntryView(new VersionStamp(clock, new(1)), kind, ownMs, Encoding.ASCII.GetBytes(value ?? ""));
        return keyspace.Apply(name, entry, out _, out _);
    }

    public static void Fill(this Keyspace keyspace, KeyType type, int count, ulong firstClock = 1, long ownMs = 0)
    {
        for (var i = 0; i < count; i++)
            keyspace.Write(NameOf(type, $"{i:D8}"), $"{i * 7919 % count:D8}", firstClock + (ulong)i, ownMs);
    }

    public static MemberList Open(this Keyspace keyspace, long nowMs = 0) => keyspace.Members("k"u8, nowMs, out _);

    public static List<string> Texts(this MemberList.Enumerator members)
    {
        var texts = new List<string>();
        foreach (var member in members)
            texts.Add($"{Encoding.ASCII.GetString(member.Name)}={Encoding.ASCII.GetString(member.Value)}");
        return texts;
    }
}
