using KvStore.Commands.Views.Modules;

namespace KvStore.Commands.Execution;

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
