using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Commands.Views.Settings;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Server;

/// <summary>
/// <c>CONFIG SET requirepass</c>. As in Redis, it replaces the passwords of the default user and keeps its other rules,
/// and an empty one means <c>nopass</c>.
/// </summary>
internal static class RequiredPassword
{
    public const string Name = "requirepass";

    /// <summary>Whether a call of CONFIG SET names it.</summary>
    public static bool IsSetBy(RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (Ascii.EqualsIgnoreCase(arguments[i], Name))
                return true;
        }
        return false;
    }

    /// <summary>A setting whose commit stores the user; null if the command is suspended or refused.</summary>
    /// <param name="context">The call.</param>
    /// <param name="index">The password's argument.</param>
    public static Setting? Prepare(ref CommandContext context, int index)
    {
        var (users, password) = (context.Users, Encoding.Latin1.GetString(context[index]));
        var before = users.Find(User.Default)!.Rules;
        if (password.Length == 0 && before.TakesAnyPassword)
            return Setting.Fixed(Name, "");
        if ((context.Server.Loading ? Errors.Loading : context.Server.WriteRefusal) is { } closed)
        {
            context.Reply.Error(closed);
            return null;
        }
        string[] modifiers = ["resetpass", password.Length == 0 ? "nopass" : ">" + password];
        var passwords = context.Session.Continuation as Passwords ?? new Passwords(modifiers, before.Credentials);
        if (!passwords.IsOver && !context.IsNested)
        {
            context.Suspend(passwords);
            return null;
        }
        passwords.Run();
        var builder = new RuleBuilder(context.Table, before);
        foreach (var modifier in modifiers)
            builder.Apply(modifier, passwords);
        var rules = builder.Build();
        return new(Name, static () => "", static _ => null)
        {
            Commit = () => WithoutCode(rules.Refusal ?? users.Put(User.Default, rules)),
        };
    }

    private static string? WithoutCode(string? error) => error?.Split(' ', 2)[1];
}
