using System.Buffers;
using System.Text;
using KvStore.Commands.Values;
using KvStore.Core.Storage;

namespace KvStore.Backup.Publishing;

/// <summary>
/// Gathers the members of a key into long commands of <c>KVDATA IMPORT name MEMBERS</c>, which a node writes several
/// times faster than single members.
/// </summary>
/// <param name="key">Gets the commands.</param>
/// <param name="stageBytes">The size of a stage.</param>
public sealed class MemberRuns(StagedKey key, long stageBytes)
{
    private const int HeadWords = 5;
    private const int MaxMembers = (StagedCommands.MaxWords - HeadWords) / 2;

    /// <summary>Long keys make a run costly if the node must write it member by member.</summary>
    private const long MaxRepeatedBytes = 64 * 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _members = new();
    private (KeyType Type, long ExpiresAtMs) _shared;
    private int _count;

    /// <summary>Adds a member of a hash, set, sorted set, list or stream, in its stored form.</summary>
    public void Add(KeyType type, scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value, long expiresAtMs)
    {
        if (_shared != (type, expiresAtMs) || _count == MaxMembers || (long)_count * key.Name.Length > MaxRepeatedBytes
            || _members.WrittenCount + (long)name.Length + value.Length > stageBytes / 4)
            Flush();
        _shared = (type, expiresAtMs);
        StagedCommands.WriteWord(_members, name);
        StagedCommands.WriteWord(_members, value);
        _count++;
    }

    /// <summary>Adds the command for the members so far to the key.</summary>
    public void Flush()
    {
        if (_count == 0)
            return;
        var command = new ArrayBufferWriter<byte>(_members.WrittenCount + key.Name.Length + 100);
        StagedCommands.WriteCount(command, HeadWords + (2 * _count));
        StagedCommands.WriteWord(command, "KVDATA"u8);
        StagedCommands.WriteWord(command, "IMPORT"u8);
        StagedCommands.WriteWord(command, StorageKey.Parse(key.Name).As(_shared.Type).ToArray());
        StagedCommands.WriteWord(command, "MEMBERS"u8);
        StagedCommands.WriteWord(command, Encoding.ASCII.GetBytes($"{_shared.ExpiresAtMs}"));
        command.Write(_members.WrittenSpan);
        key.Add(command.WrittenMemory, writes: 1);
        _members.ResetWrittenCount();
        _count = 0;
    }
}
