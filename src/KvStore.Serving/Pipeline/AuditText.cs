using System.Text;
using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline;

/// <summary>Describes a call for the audit log, without its secrets.</summary>
internal static class AuditText
{
    private const int MaxCharacters = 400;

    public static string Of(ref readonly CommandContext context)
    {
        var text = new StringBuilder(context.Spec.Name.Replace('|', ' ').ToUpperInvariant());
        // The first argument says what it is about: a user, a setting, a node.
        var first = context.Spec.IsSubcommand ? 2 : 1;
        for (var i = first; i < context.Count; i++)
        {
            var isSecret = i > first && SlowCommand.IsSecret(in context, i);
            text.Append(' ').Append(isSecret ? "(redacted)" : context.Text(i));
        }
        return text.Length <= MaxCharacters ? text.ToString() : text.ToString(0, MaxCharacters) + "…";
    }
}
