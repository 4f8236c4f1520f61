using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>The options of one CLIENT TRACKING command, checked in Redis's order and with its errors.</summary>
internal sealed class TrackingOptions
{
    /// <summary>For each connection: every changed key is compared with every prefix.</summary>
    private const int MaxPrefixes = 256;

    /// <summary>For all prefixes of a connection together.</summary>
    private const int MaxPrefixBytes = 64 * 1024;

    private const string SwitchOffFirst =
        "before disabling tracking for this client, and then re-enabling it with a different mode.";

    private bool _isBroadcast;
    private bool _isOptIn;
    private bool _isOptOut;

    public bool IsNoLoop { get; private set; }

    public ClientSession? Redirect { get; private set; }

    public List<byte[]> Prefixes { get; } = [];

    public TrackingMode Mode => _isBroadcast ? TrackingMode.Broadcast
        : _isOptIn ? TrackingMode.OptIn
        : _isOptOut ? TrackingMode.OptOut
        : TrackingMode.Default;

    /// <summary>Parses the options, or answers with an error and returns null.</summary>
    public static TrackingOptions? Read(ref CommandContext context)
    {
        var options = new TrackingOptions();
        for (var i = 3; i < context.Count; i++)
        {
            var hasValue = i + 1 < context.Count;
            if (hasValue && context.Is(i, "REDIRECT"u8))
            {
                if (!options.TryReadRedirect(ref context, ++i))
                    return null;
            }
            else if (hasValue && context.Is(i, "PREFIX"u8))
            {
                options.Prefixes.Add(context[++i].ToArray());
            }
            else if (!options.TryReadFlag(in context, i))
            {
                context.Reply.Error(Errors.Syntax);
                return null;
            }
        }
        return options;
    }

    /// <summary>Why a connection cannot switch tracking on with these options; null if it can.</summary>
    /// <param name="current">Its state if tracking is on already.</param>
    public string? RefusalFor(TrackingState? current)
    {
        if (!_isBroadcast && Prefixes.Count > 0)
            return "ERR PREFIX option requires BCAST mode to be enabled";
        if (current is not null && current.Mode == TrackingMode.Broadcast != _isBroadcast)
            return "ERR You can't switch BCAST mode on/off " + SwitchOffFirst;
        if (_isBroadcast && (_isOptIn || _isOptOut))
            return "ERR OPTIN and OPTOUT are not compatible with BCAST";
        if (_isOptIn && _isOptOut)
            return "ERR You can't specify both OPTIN mode and OPTOUT mode";
        if ((_isOptIn && current?.Mode == TrackingMode.OptOut) || (_isOptOut && current?.Mode == TrackingMode.OptIn))
            return "ERR You can't switch OPTIN/OPTOUT mode " + SwitchOffFirst;
        return Prefixes.Count == 0 ? null : RefusalOfPrefixes(current?.Prefixes ?? []);
    }

    private string? RefusalOfPrefixes(List<byte[]> existing)
    {
        if (existing.Count + Prefixes.Count > MaxPrefixes
            || existing.Concat(Prefixes).Sum(static p => (long)p.Length) > MaxPrefixBytes)
            return $"ERR a client may track at most {MaxPrefixes} prefixes of {MaxPrefixBytes} bytes in total";
        for (var i = 0; i < Prefixes.Count; i++)
        {
            var overlap = Overlap(Prefixes[i], existing, "an existing")
                ?? Overlap(Prefixes[i], Prefixes.Skip(i + 1), "another provided");
            if (overlap is not null)
                return overlap;
        }
        return null;
    }

    private static string? Overlap(byte[] prefix, IEnumerable<byte[]> others, string kind) =>
        others.FirstOrDefault(o => o.AsSpan().StartsWith(prefix) || prefix.AsSpan().StartsWith(o)) is { } other
            ? $"ERR Prefix '{Encoding.Latin1.GetString(prefix)}' overlaps with {kind} prefix "
                + $"'{Encoding.Latin1.GetString(other)}'. Prefixes for a single client must not overlap."
            : null;

    private bool TryReadFlag(ref readonly CommandContext context, int index)
    {
        if (context.Is(index, "BCAST"u8))
            _isBroadcast = true;
        else if (context.Is(index, "OPTIN"u8))
            _isOptIn = true;
        else if (context.Is(index, "OPTOUT"u8))
            _isOptOut = true;
        else if (context.Is(index, "NOLOOP"u8))
            IsNoLoop = true;
        else
            return false;
        return true;
    }

    private bool TryReadRedirect(ref CommandContext context, int index)
    {
        if (Redirect is not null)
        {
            context.Reply.Error("ERR A client can only redirect to a single other client"u8);
            return false;
        }
        if (!context.TryInteger(index, out var id))
            return false;
        Redirect = context.Server.Clients.FirstOrDefault(c => c.Id == id);
        if (Redirect is null)
            context.Reply.Error("ERR The client ID you want redirect to does not exist"u8);
        return Redirect is not null;
    }
}
