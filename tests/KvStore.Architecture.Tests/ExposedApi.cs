using Mono.Cecil;

namespace KvStore.Architecture.Tests;

/// <summary>
/// Lists the public members of the types that a program reaches from <c>StoreNode</c>. ApiCompat and the public API
/// analyzers check whole assemblies, in which most types are public only for the next layer.
/// </summary>
internal static class ExposedApi
{
    /// <summary>The node, and the types that a program needs for it although no signature names them.</summary>
    private static readonly string[] Roots =
    [
        "KvStore.Node.StoreNode", "KvStore.Node.NodeSettingsException", "KvStore.Node.Disk.FileDisk",
        "KvStore.Node.Disk.DataFolderException", "KvStore.Engine.ActorEngine", "KvStore.Commands.Users.ConfiguredUsers",
        "KvStore.Commands.StoreCommands", "KvStore.Core.Log.CreateFile", "KvStore.Core.Log.SyncFile",
        "KvStore.Core.Log.PublishFile", "KvStore.Core.Log.TrimFile", "KvStore.Core.Log.DeleteFile",
    ];

    /// <summary>Inner types that only static members name. A node neither takes nor returns one.</summary>
    private static readonly string[] Opaque =
        ["KvStore.Core.Replication.Replica", "KvStore.Commands.Execution.CommandTable", "KvStore.Loop.PollLoop"];

    /// <summary>One line for each exposed type, base type and member of the assemblies in a folder.</summary>
    public static List<string> Read(string folder)
    {
        var types = PublicTypes(folder, "KvStore.*.dll");
        var pending = new Queue<string>(Roots);
        var lines = new List<string>();
        while (pending.TryDequeue(out var name))
        {
            if (types.Remove(name, out var type))
                lines.AddRange(Opaque.Contains(name) ? [name] : Describe(type, pending.Enqueue));
        }
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    /// <summary>The same for all public types of one project.</summary>
    public static IEnumerable<string> ReadWhole(Project project) =>
        PublicTypes(project.Output, project.Name + ".dll").Values
            .SelectMany(static type => Describe(type, reach: static _ => { }))
            .Order(StringComparer.Ordinal);

    private static Dictionary<string, TypeDefinition> PublicTypes(string folder, string pattern) =>
        Directory.GetFiles(folder, pattern)
            .SelectMany(static file => ModuleDefinition.ReadModule(file, new() { InMemory = true }).GetTypes())
            .Where(static type => type.IsPublic || type is { IsNestedPublic: true, DeclaringType.IsPublic: true })
            .ToDictionary(static type => type.FullName, StringComparer.Ordinal);

    private static IEnumerable<string> Describe(TypeDefinition type, Action<string> reach)
    {
        yield return type.FullName;
        foreach (var parent in type.Interfaces.Select(static i => i.InterfaceType).Append(type.BaseType))
        {
            if (parent is { FullName: not "System.Object" })
                yield return $"{type} : {Name(parent, reach)}";
        }
        // The value of an enum's member is compiled into its users.
        foreach (var field in type.Fields.Where(static f => f is { IsPublic: true, IsSpecialName: false }))
        {
            yield return $"{type}.{field.Name} "
                + (type.IsEnum ? $"= {field.Constant}" : $"-> {Name(field.FieldType, reach)}");
        }
        foreach (var method in type.Methods.Where(static m => (m.IsPublic || m.IsFamily) && !IsPartOfEveryRecord(m)))
        {
            var parameters = method.Parameters
                .Select(p => $"{Name(p.ParameterType, reach)} {p.Name}{(p.IsOptional ? " = ..." : "")}");
            yield return $"{type}.{method.Name}({string.Join(", ", parameters)}) -> {Name(method.ReturnType, reach)}"
                + (method.IsStatic ? " static" : "");
        }
    }

    private static bool IsPartOfEveryRecord(MethodDefinition method) =>
        method.Name is "Equals" or "GetHashCode" or "ToString" or "op_Inequality" or "PrintMembers"
            or "get_EqualityContract";

    // Short names suffice, because each of our types has a line with its full name.
    private static string Name(TypeReference type, Action<string> reach)
    {
        reach(type.FullName);
        return type switch
        {
            GenericInstanceType generic => Name(generic.ElementType, reach).Split('`')[0]
                + $"<{string.Join(", ", generic.GenericArguments.Select(argument => Name(argument, reach)))}>",
            RequiredModifierType { ModifierType.Name: "IsExternalInit" } => "init",
            TypeSpecification other => Name(other.ElementType, reach) + other.Name[other.ElementType.Name.Length..],
            _ => type.Name,
        };
    }
}
