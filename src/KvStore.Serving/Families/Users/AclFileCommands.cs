using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Users;

/// <summary>
/// <c>ACL SAVE</c> and <c>ACL LOAD</c>. The nodes keep their users without a file; it is there to look at, to keep
/// under version control, and to carry users to another cluster. Users of the configuration are neither saved nor
/// changed.
/// </summary>
internal static class AclFileCommands
{
    public static void Save(ref CommandContext context)
    {
        if (FindFile(ref context) is not { } file)
            return;
        var users = context.Users;
        if (context.Session.Continuation is not Saving { IsOver: true } saving)
        {
            context.Suspend(new Saving(file, [.. users.All.Where(u => !users.IsConfigured(u.Name)).Select(LineOf)]));
            return;
        }
        if (saving.Error is null && !context.Server.Loading)
            users.OnFileInForce(saving.Source);
        Answer(ref context, saving.Error);
    }

    /// <summary>
    /// All users are as in the file, on all nodes, or none is changed. One that the file does not name is deleted, but
    /// for <c>default</c>: without it anybody would get in.
    /// </summary>
    public static void Load(ref CommandContext context)
    {
        if (FindFile(ref context) is not { } file || AclChangeCommands.RefusesChanges(ref context))
            return;
        if (context.Session.Continuation is not Loading { IsOver: true } loading)
            context.Suspend(new Loading(context.Table, file));
        else
            Answer(ref context, loading.Error ?? Replace(loading, in context));
    }

    private static string? Replace(Loading loaded, ref readonly CommandContext context)
    {
        foreach (var rules in loaded.Users.Values)
        {
            if (rules.Refusal is { } refusal)
                return refusal;
        }
        var error = context.Users.Replace(loaded.Users, context.Session);
        if (error is null)
            context.Users.OnFileInForce(loaded.Source);
        return error;
    }

    private static IUsersFile? FindFile(ref CommandContext context)
    {
        if (context.Server.UsersFile is { } file)
            return file;
        context.Reply.Error(
            "ERR There is no ACL file (kv.clients.acl-file), and none is needed: ACL SETUSER changes are saved and "u8
                + "replicated immediately"u8);
        return null;
    }

    private static void Answer(ref CommandContext context, string? error)
    {
        if (error is null)
            context.Reply.Ok();
        else
            context.Reply.Error(error.StartsWith("ERR ", StringComparison.Ordinal) ? error : $"ERR ACL file: {error}");
    }

    // The store knows the bytes that clients send, which are UTF-8.
    private static string LineOf(User user) =>
        Encoding.UTF8.GetString(Encoding.Latin1.GetBytes($"user {user.Name} {user.Rules}"));

    private sealed class Saving(IUsersFile file, IReadOnlyList<string> lines) : FileWork
    {
        public UserSource Source { get; } = new(lines);

        protected override void Work()
        {
            file.Write(lines);
            Source.Prepare();
        }
    }

    private sealed class Loading(CommandTable table, IUsersFile file) : FileWork
    {
        public IReadOnlyDictionary<string, UserRules> Users { get; private set; } = ConfiguredUsers.None;

        public UserSource Source { get; private set; } = new([]);

        protected override void Work()
        {
            var lines = file.Read();
            (Users, Source) = (ConfiguredUsers.ReadFile(table, lines), new(lines));
            Source.Prepare();
        }
    }
}
