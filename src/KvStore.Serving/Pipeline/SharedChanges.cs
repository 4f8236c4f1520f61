using KvStore.Commands.Execution;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>Changes the state that all nodes share. In a draft, that waits until the round has succeeded.</summary>
internal static class SharedChanges
{
    /// <summary>Has the reply wait until the live nodes have a change of definitions.</summary>
    public static void AwaitDefinitions(ref readonly CommandContext context)
    {
        var (session, scripts) = (context.Session, context.Scripts);
        context.Running.AfterRound(() => session.Announcement = scripts.AwaitRoundTrip());
    }

    /// <summary>Empties the cache of scripts. A draft only hides them from its own commands.</summary>
    public static void FlushScripts(ref readonly CommandContext context)
    {
        var (session, scripts) = (context.Session, context.Scripts);
        if (context.Replica.Scope.IsDrafting)
            context.Running.ScriptsSinceFlush = [];
        context.Running.ScriptChanges++;
        context.Running.AfterRound(() =>
        {
            scripts.Flush();
            session.Announcement = scripts.AwaitPeers();
        });
    }

    public static IScript? FindScript(ref readonly CommandContext context, ReadOnlySpan<byte> digest) =>
        context.Scripts.Find(digest) is { } script && SinceFlush(in context)?.Contains(script) != false ? script : null;

    /// <summary>Compiles and caches a script, so that an earlier flush of the same draft does not remove it.</summary>
    public static IScript? LoadScript(ref readonly CommandContext context, ReadOnlySpan<byte> text, out string error)
    {
        var script = context.Scripts.Load(text, out error);
        if (script is not null && SinceFlush(in context)?.Add(script) == true)
            LoadAgain(in context, script.Text);
        return script;
    }

    /// <summary>Protects a loaded script from eviction, and sends it to the other nodes.</summary>
    public static void KeepScript(ref readonly CommandContext context, IScript loaded)
    {
        var (session, scripts) = (context.Session, context.Scripts);
        context.Running.ScriptChanges++;
        context.Running.AfterRound(() =>
        {
            if (scripts.Load(loaded.Text.Span, out _) is not { } script)
                return;
            scripts.Keep(script);
            // Even a known script: the client may be here because the leader has answered NOSCRIPT.
            scripts.Share(script);
            session.Announcement = scripts.AwaitPeers();
        });
    }

    private static void LoadAgain(ref readonly CommandContext context, ReadOnlyMemory<byte> text)
    {
        var scripts = context.Scripts;
        context.Running.AfterRound(() => scripts.Load(text.Span, out _));
    }

    private static HashSet<object>? SinceFlush(ref readonly CommandContext context) =>
        context.Running.ScriptsSinceFlush is { } scripts && context.Replica.Scope.IsDrafting ? scripts : null;
}
