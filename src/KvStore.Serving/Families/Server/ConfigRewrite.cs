using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Server;

/// <summary><c>CONFIG REWRITE</c>: what CONFIG SET has changed is there after the next start too.</summary>
internal static class ConfigRewrite
{
    public static void Rewrite(ref CommandContext context)
    {
        if (context.Server.KeepSettings is not { } keep)
        {
            // Redis's sentence.
            context.Reply.Error("ERR The server is running without a config file"u8);
            return;
        }
        if (context.Session.Continuation is not Writing { IsOver: true } writing)
            context.Suspend(
                new Writing(keep, [.. context.Settings.Changed.Select(static s => s.Line).OfType<string>()]));
        else if (writing.Error is { } error)
            context.Reply.Error($"ERR Rewriting config file: {error}");
        else
            context.Reply.Ok();
    }

    private sealed class Writing(Action<IReadOnlyList<string>> keep, IReadOnlyList<string> lines) : FileWork
    {
        protected override void Work() => keep(lines);
    }
}
