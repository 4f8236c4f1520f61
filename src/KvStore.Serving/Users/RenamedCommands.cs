using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;

namespace KvStore.Serving.Users;

/// <summary>
/// Redis's <c>rename-command</c>, which hides commands from all users.
/// <code>
/// line = name [ " " new-name ]       without a new name, the command is disabled
/// </code>
/// </summary>
public static class RenamedCommands
{
    /// <summary>Applies the lines in order, and returns the commands as clients know them.</summary>
    /// <exception cref="FormatException">The message quotes no name, since a new one is a secret.</exception>
    public static CommandTable Apply(CommandTable table, IEnumerable<string> lines)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(lines);
        var names = table.Names.ToDictionary(StringComparer.Ordinal);
        foreach (var line in lines)
        {
            var words = UserRules.Fold(line).Split(' ', 2, StringSplitOptions.TrimEntries);
            if (!names.Remove(words[0], out var command))
            {
                if (AbsentCommands.Contains(words[0]) && !words[0].AsSpan().ContainsAny('@', '|'))
                    continue;
                throw new FormatException("names no command, or one that is already renamed");
            }
            // DELETE must not stand in for a DEL that is gone.
            foreach (var (alias, _) in names.Where(name => name.Value == command && words[0] == command.Name).ToList())
                names.Remove(alias);
            if (words is not [_, { Length: > 0 } newName])
                continue;
            if (newName.AsSpan().ContainsAnyExceptInRange(' ', '~'))
                throw new FormatException("gives a new name that is not printable ASCII");
            if (!names.TryAdd(newName, command))
                throw new FormatException("gives a new name that another command has");
        }
        return table.ViewWith(names);
    }
}
