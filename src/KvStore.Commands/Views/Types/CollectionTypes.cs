using System.Collections.Immutable;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Types;

/// <summary>The types of collections that a table of commands offers.</summary>
internal sealed class CollectionTypes(ImmutableArray<CollectionType> builtIn, ImmutableArray<ModuleValueType> modules)
{
    public ImmutableArray<CollectionType> All { get; } = [.. builtIn, .. modules];

    public ImmutableArray<ModuleValueType> Modules => modules;

    /// <summary>The module of a kind; null if there is none.</summary>
    public ModuleValueType? ModuleOf(byte kind)
    {
        foreach (var module in modules)
        {
            if (module.Kind == kind)
                return module;
        }
        return null;
    }

    /// <summary>The first module whose values TYPE calls so; null if there is none.</summary>
    public ModuleValueType? ModuleNamed(string typeName) =>
        modules.FirstOrDefault(module => module.TypeName == typeName);

    /// <summary>The type of the collection that has this member; null if there is none.</summary>
    public CollectionType? OfMember(KeyType type, ReadOnlySpan<byte> member)
    {
        if (type == KeyType.Module)
            return member.IsEmpty ? null : ModuleOf(member[0]);
        foreach (var candidate in builtIn)
        {
            if (candidate.Type == type)
                return candidate;
        }
        return null;
    }

    /// <summary>The type of an existing collection.</summary>
    public CollectionType OfKey(IKeyspace keyspace, ReadOnlySpan<byte> key, KeyType type) =>
        OfMember(type, [type == KeyType.Module ? ModuleMembers.KindOf(keyspace, key) : default])
        ?? throw new ArgumentOutOfRangeException(nameof(type), type, "No family offers this type of collection.");

    /// <summary>The name that TYPE replies for a key.</summary>
    public ReadOnlySpan<byte> NameOf(IKeyspace keyspace, ReadOnlySpan<byte> key) =>
        keyspace.TypeOf(key) is var type && type.IsCollection() ? OfKey(keyspace, key, type).Name : NameOf(type, []);

    /// <summary>The name that TYPE replies for a key with this member.</summary>
    public ReadOnlySpan<byte> NameOf(KeyType type, ReadOnlySpan<byte> member) =>
        type is KeyType.String or KeyType.Chunks ? "string"u8
        : OfMember(type, member) is { } collection ? collection.Name
        : "none"u8;

    /// <summary>The stored type of this name, in any case; <see cref="KeyType.None"/> if there is none.</summary>
    public KeyType Find(ReadOnlySpan<byte> name)
    {
        foreach (var candidate in All)
        {
            if (Ascii.EqualsIgnoreCase(candidate.Name, name))
                return candidate.Type;
        }
        return Ascii.EqualsIgnoreCase("string"u8, name) ? KeyType.String : KeyType.None;
    }

    /// <summary>Reads a collection for RESTORE. Returns null, and reads nothing, if no type knows its format.</summary>
    public (KeyType Type, DumpedMembers Members)? ReadDump(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        var ahead = input;
        if (format.Type == ModuleDump.ModuleType && RdbText.ReadLength(ref ahead) == ModuleDump.ModuleId)
        {
            input = ahead;
            return (KeyType.Module, new(ModuleDump.Read(ref input, budget, ModuleOf)));
        }
        foreach (var type in All)
        {
            if (type.ReadDump(format, ref input, budget) is { } members)
                return (type.Type, members);
        }
        return null;
    }

    /// <summary>Why the cluster cannot store this member of a module; null if it can.</summary>
    internal string? RefusalOfKind(ReadOnlySpan<byte> member) =>
        OfMember(KeyType.Module, member) is ModuleValueType
            ? null
            : "ERR the value is of a type that this release does not have";
}
