using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Modules;

/// <summary>
/// The members of a module's value. Each name begins with the module's kind, and that byte alone names the header.
/// If a partition has given a key members of two kinds, the higher kind wins, and the others are ignored.
/// </summary>
internal static class ModuleMembers
{
    /// <summary>The kind of the value that has these members; 0 if there are none.</summary>
    public static byte KindOf(MemberList members) =>
        members.Count > 0 && members.NameAt(members.Count - 1) is [var kind, ..] ? kind : (byte)0;

    /// <summary>The kind of a key; 0 if it is missing or no module's.</summary>
    public static byte KindOf(IKeyspace keyspace, ReadOnlySpan<byte> key) =>
        KindOf(keyspace.Collections(KeyType.Module).Open(key).MembersOrNone());

    /// <summary>Opens a key that is missing or has this kind.</summary>
    /// <exception cref="WrongTypeException">It has another kind or type.</exception>
    public static MemberWriter Open(IKeyspace keyspace, ReadOnlySpan<byte> key, byte kind)
    {
        var writer = keyspace.Collections(KeyType.Module).Open(key);
        return KindOf(writer.Members()) is var found && (found == 0 || found == kind)
            ? writer
            : throw new WrongTypeException();
    }

    /// <summary>The members of the kind that has won.</summary>
    public static MemberList.Enumerator Of(MemberList members, byte kind)
    {
        var first = members.LowerBound([kind]);
        return members.Forward(first, members.Count - first);
    }
}
