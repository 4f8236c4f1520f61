using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>The subcommands of CLIENT for client-side caching.</summary>
internal static class ClientTrackingCommands
{
    /// <summary><c>CLIENT TRACKING ON | OFF [option …]</c>.</summary>
    public static void Tracking(ref CommandContext context)
    {
        if (TrackingOptions.Read(ref context) is not { } options)
            return;
        if (context.Is(2, "OFF"u8))
        {
            context.Tracking.Stop(context.Session);
            context.Reply.Ok();
        }
        else if (!context.Is(2, "ON"u8))
        {
            context.Reply.Error(Errors.Syntax);
        }
        else if (options.RefusalFor(context.Session.Tracking) is { } refusal)
        {
            context.Reply.Error(refusal);
        }
        else
        {
            Start(ref context, options);
            context.Tracking.Started?.Invoke(context.Session);
            context.Reply.Ok();
        }
    }

    public static void Info(ref CommandContext context)
    {
        var (reply, state) = (context.Reply, context.Session.Tracking);
        var flags = state is null ? ["off"] : FlagsOf(state).ToList();
        reply.Map(3);
        reply.Bulk("flags"u8);
        reply.Set(flags.Count);
        foreach (var flag in flags)
            reply.Bulk(flag);
        reply.Field("redirect", state?.RedirectId ?? -1);
        reply.Bulk("prefixes"u8);
        var prefixes = state?.Prefixes ?? [];
        prefixes.Sort(static (a, b) => a.AsSpan().SequenceCompareTo(b));
        reply.Array(prefixes.Count);
        foreach (var prefix in prefixes)
            reply.Bulk(prefix);
    }

    public static void Redirection(ref CommandContext context) =>
        context.Reply.Integer(context.Session.Tracking?.RedirectId ?? -1);

    /// <summary><c>CLIENT CACHING YES | NO</c>.</summary>
    public static void Caching(ref CommandContext context)
    {
        var isYes = context.Is(2, "YES"u8);
        if (context.Session.Tracking is not { } state)
        {
            context.Reply.Error(
                "ERR CLIENT CACHING can be called only when the client is in tracking mode "
                + "with OPTIN or OPTOUT mode enabled");
        }
        else if (!isYes && !context.Is(2, "NO"u8))
        {
            context.Reply.Error(Errors.Syntax);
        }
        else if (state.Mode != (isYes ? TrackingMode.OptIn : TrackingMode.OptOut))
        {
            var (answer, mode) = isYes ? ("YES", "OPTIN") : ("NO", "OPTOUT");
            context.Reply.Error($"ERR CLIENT CACHING {answer} is only valid when tracking is enabled in {mode} mode.");
        }
        else
        {
            state.HasCachingFlag = true;
            context.Reply.Ok();
        }
    }

    // A repeated ON replaces the options and adds to the prefixes.
    private static void Start(ref CommandContext context, TrackingOptions options)
    {
        var tracking = context.Tracking;
        var tracker = tracking.Start(context.Session);
        (tracker.State.Mode, tracker.State.SkipsOwnWrites) = (options.Mode, options.IsNoLoop);
        tracker.RedirectTo(options.Redirect);
        if (options.Mode != TrackingMode.Broadcast)
            return;
        foreach (var prefix in options.Prefixes.DefaultIfEmpty([]))
            tracking.Broadcasts.Add(tracker, prefix);
    }

    private static IEnumerable<string> FlagsOf(TrackingState state)
    {
        yield return "on";
        if (state.Mode == TrackingMode.Broadcast)
            yield return "bcast";
        if (state.Mode is TrackingMode.OptIn or TrackingMode.OptOut)
        {
            var isOptIn = state.Mode == TrackingMode.OptIn;
            yield return isOptIn ? "optin" : "optout";
            if (state.HasCachingFlag)
                yield return isOptIn ? "caching-yes" : "caching-no";
        }
        if (state.SkipsOwnWrites)
            yield return "noloop";
        if (state.IsRedirectBroken)
            yield return "broken_redirect";
    }
}
