using KvStore.Commands;
using KvStore.Serving.Users;

namespace KvStore.Host.RedisConf;

/// <summary>Translates <c>rename-command</c>.</summary>
internal static class RenameDirectives
{
    private const string Setting = "kv.gateway.renamed-commands";

    public static void Translate(Translation conf)
    {
        if (conf.TakeAll("rename-command") is not [.., var last] directives)
            return;
        // Either would silently enable the commands that the other disables.
        if (conf.Native.Has(Setting))
            throw last.Error($"and {Setting} would replace each other; name all commands in one of them");
        var lines = new List<string>();
        foreach (var directive in directives)
        {
            if (directive.Values is not [var name, var newName] || name.Any(char.IsWhiteSpace))
                throw directive.Error("takes a command and its new name, or \"\" to disable it");
            lines.Add($"{name} {newName}".TrimEnd());
            try
            {
                // Checked here to name the line.
                _ = RenamedCommands.Apply(StoreCommands.Table, lines);
            }
            catch (FormatException error)
            {
                throw directive.Error(error.Message);
            }
        }
        conf.Set(Setting, lines, last);
    }
}
