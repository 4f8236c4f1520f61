using KvStore.Commands.Views.Modules;

namespace KvStore.Commands.Execution;

// The sketches and time series are modules. A module supplies a kind, a name, its first protocol, its commands, a check
// of members, its dump, and a view for the console. This seam is internal, because a public one would freeze the rules
// for merging members. KvStore.Sketches/CountMin is a small example.
//
// Only StoreCommands refers to a module's project. But other code spells out the names that Redis gives to its modules,
// so a new module may need an entry in each of these: ModuleList for MODULE LIST, AclCategories for its ACL category,
// AbsentCommands for the prefix of its commands, and ModuleDefaults for its settings. The client has its own typed
// commands for each module.
//
// A value is a collection of type Module, ordered by name. The first byte of each name is the kind, and that byte alone
// names the header. So replication, expiry, slot moves, backups and undo treat it like any collection. If a partition
// gives a key two kinds, the higher one wins, and the members of the other stay hidden until the key is deleted.
//
// `kv` moves a value as its DUMP, which has Redis's layout wherever the value allows that. The conformance suite
// requires a recorded round trip through Redis for each kind (ModuleRoundTripTests).

/// <summary>A type of value with its commands, which only its own project knows.</summary>
/// <param name="kind">The first byte of the name of each member. It is stored, so it never changes.</param>
/// <param name="typeName">What TYPE replies.</param>
internal abstract class TypeModule(byte kind, string typeName) : ModuleValueType(kind, typeName)
{
    /// <summary>Its commands. Their group is also their ACL category.</summary>
    public abstract IReadOnlyList<CommandSpec> Commands { get; }

    /// <summary>Called after a value got a new key, so that the values that refer to it can follow.</summary>
    public virtual void OnRenamed(
        ReadOnlySpan<byte> oldKey, ReadOnlySpan<byte> key, ref readonly CommandContext context)
    {
    }
}
