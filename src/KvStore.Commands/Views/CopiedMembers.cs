using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views;

/// <summary>Charges the <see cref="MemoryAccount"/> for the members or values that a command gathers.</summary>
internal sealed class CopiedMembers(IKeyspace keyspace)
{
    /// <summary>About what a copy takes beside its bytes: an array, and its place in a table and in a list.</summary>
    private const int OverheadBytes = 96;

    private readonly MemoryAccount _account = keyspace.Account;
    private long _bytes;

    /// <summary>Charges for one copy.</summary>
    public void Add(int length) => _account.Charge(_bytes += (long)length + OverheadBytes);

    /// <summary>Copies the names that a set lacks into it.</summary>
    public void AddNames(MemberList members, HashSet<byte[]> names)
    {
        var lookup = names.GetAlternateLookup<ReadOnlySpan<byte>>();
        foreach (var member in members)
        {
            if (lookup.Add(member.Name))
                Add(member.Name.Length);
        }
    }

    /// <summary>Charges for a copy, and makes it.</summary>
    public byte[] Copy(ReadOnlySpan<byte> bytes)
    {
        Add(bytes.Length);
        return bytes.ToArray();
    }
}
