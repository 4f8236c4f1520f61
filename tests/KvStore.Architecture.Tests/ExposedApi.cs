using Mono.Cecil;

namespace KvStore.Architecture.Tests;

/// <summary>Lists the public API of a project.</summary>
internal static class ExposedApi
{
    /// <summary>One line for each public type, base type and member.</summary>
    public static IEnumerable<string> Read(Project project) =>
        ModuleDefinition.ReadModule(Path.Combine(project.Output, project.Name + ".dll"), new() { InMemory = true })
            .GetTypes()
            .Where(static type => type.IsPublic || type is { IsNestedPublic: true, DeclaringType.IsPublic: true })
            .SelectMany(Describe)
            .Order(StringComparer.Ordinal);

    private static IEnumerable<string> Describe(TypeDefinition type)
    {
        yield return type.FullName;
        foreach (var parent in type.Interfaces.Select(static i => i.InterfaceType).Append(type.BaseType))
        {
            if (parent is { FullName: not "System.Object" })
                yield return $"{type} : {Name(parent)}";
        }
        // The value of an enum's member is compiled into its users.
        foreach (var field in type.Fields.Where(static f => f is { IsPublic: true, IsSpecialName: false }))
        {
            yield return $"{type}.{field.Name} "
                + (type.IsEnum ? $"= {field.Constant}" : $"-> {Name(field.FieldType)}");
        }
        foreach (var method in type.Methods.Where(static m => (m.IsPublic || m.IsFamily) && !IsPartOfEveryRecord(m)))
        {
            var parameters = method.Parameters
                .Select(static p => $"{Name(p.ParameterType)} {p.Name}{(p.IsOptional ? " = ..." : "")}");
            yield return $"{type}.{method.Name}({string.Join(", ", parameters)}) -> {Name(method.ReturnType)}"
                + (method.IsStatic ? " static" : "");
        }
    }

    private static bool IsPartOfEveryRecord(MethodDefinition method) =>
        method.Name is "Equals" or "GetHashCode" or "ToString" or "op_Inequality" or "PrintMembers"
            or "get_EqualityContract";

    // Short names suffice, because each of our types has a line with its full name.
    private static string Name(TypeReference type) => type switch
    {
        GenericInstanceType generic =>
            $"{Name(generic.ElementType).Split('`')[0]}<{string.Join(", ", generic.GenericArguments.Select(Name))}>",
        RequiredModifierType { ModifierType.Name: "IsExternalInit" } => "init",
        TypeSpecification other => Name(other.ElementType) + other.Name[other.ElementType.Name.Length..],
        _ => type.Name,
    };
}
