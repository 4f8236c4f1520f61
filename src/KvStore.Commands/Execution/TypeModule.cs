using KvStore.Commands.Views.Modules;

namespace KvStore.Commands.Execution;

/// <summary>A type of value with its commands, which only its own project knows.</summary>
/// <param name="kind">The first byte of the name of each member. It is stored, so it never changes.</param>
/// <param name="typeName">What TYPE replies.</param>
internal abstract class TypeModule(byte kind, string typeName) : ModuleValueType(kind, typeName)
{
    /// <summary>Its commands. Their group is also their ACL category.</summary>
    public abstract IReadOnlyList<CommandSpec> Commands { get; }
}
