using System.Text;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Makes a node's script cache cluster-wide. Loads and flushes are stamped by a hybrid clock, and a flush removes the
/// scripts that were loaded before it, so nodes agree whatever the order of their messages. Each node still evicts by
/// its own limits.
/// </summary>
public sealed class SharedScripts : IScripts, ISharedState
{
    private readonly IScripts _cache;
    private readonly PeerLinks _links;
    private readonly Func<long> _nowMs;
    private long _clock;
    private long _flushStamp;

    /// <summary>Shares a cache over the links.</summary>
    /// <param name="cache">Compiles, stores and runs this node's scripts.</param>
    /// <param name="links">The links to the peers.</param>
    /// <param name="nowMs">The time in Unix milliseconds.</param>
    public SharedScripts(IScripts cache, PeerLinks links, Func<long> nowMs)
    {
        ArgumentNullException.ThrowIfNull(links);
        (_cache, _links, _nowMs) = (cache, links, nowMs);
        links.Add(this);
    }

    /// <inheritdoc/>
    public int Count => _cache.Count;

    /// <inheritdoc/>
    public long TextBytes => _cache.TextBytes;

    /// <inheritdoc/>
    public long InterpreterBytes => _cache.InterpreterBytes;

    /// <inheritdoc/>
    public long Evicted => _cache.Evicted;

    /// <inheritdoc/>
    public IEnumerable<IScript> All => _cache.All;

    /// <inheritdoc/>
    public IFunctionEngine? Functions => _cache.Functions;

    /// <inheritdoc/>
    public IReadOnlyList<SharedKind> Kinds { get; } =
        [SharedKind.ScriptFlush, SharedKind.Script, SharedKind.KeptScript];

    /// <inheritdoc/>
    public IScript? Find(ReadOnlySpan<byte> digest) => _cache.Find(digest);

    /// <inheritdoc/>
    public IScript? Load(ReadOnlySpan<byte> text, out string error)
    {
        var script = _cache.Load(text, out error);
        if (script is { Stamp: 0 })
            Share(script);
        return script;
    }

    /// <inheritdoc/>
    public ScriptFlags FlagsOf(ReadOnlySpan<byte> text) => _cache.FlagsOf(text);

    /// <inheritdoc/>
    public void Keep(IScript script) => _cache.Keep(script);

    /// <inheritdoc/>
    public void Share(IScript script)
    {
        ArgumentNullException.ThrowIfNull(script);
        script.Stamp = NextStamp();
        _links.Announce(SharedKind.Script, NameOf(script));
    }

    /// <inheritdoc/>
    public IAnnouncement AwaitPeers() => _links.AwaitPeers();

    /// <inheritdoc/>
    public IAnnouncement AwaitRoundTrip()
    {
        // Repeating the last flush changes nothing, and it leaves after this turn's messages.
        _links.Announce(SharedKind.ScriptFlush, []);
        return AwaitPeers();
    }

    /// <inheritdoc/>
    public void Run(IScript script, in ScriptCall call, ReplyWriter reply) => _cache.Run(script, in call, reply);

    /// <inheritdoc/>
    public void Flush()
    {
        _flushStamp = NextStamp();
        _cache.Flush();
        _links.Announce(SharedKind.ScriptFlush, []);
    }

    /// <inheritdoc/>
    public IEnumerable<byte[]> Names(SharedKind kind) => kind switch
    {
        SharedKind.Script => _cache.All.Select(NameOf),
        SharedKind.ScriptFlush when _flushStamp > 0 => [[]],
        _ => [],
    };

    /// <inheritdoc/>
    public SharedItem? Read(SharedKind kind, byte[] name)
    {
        if (kind == SharedKind.ScriptFlush)
            return new(kind, name, _flushStamp);
        return _cache.Find(name) is { } script
            ? new(script.IsKept ? SharedKind.KeptScript : kind, name, script.Stamp, script.Text)
            : null;
    }

    /// <inheritdoc/>
    public void Apply(IncarnationId peer, in SharedItem item)
    {
        _clock = Math.Max(_clock, item.Number);
        if (item.Number <= _flushStamp)
            return;
        if (item.Kind != SharedKind.ScriptFlush)
        {
            Store(item.Text.Span, item.Number, item.Kind == SharedKind.KeptScript);
            return;
        }
        _flushStamp = item.Number;
        var later = _cache.All.Where(script => script.Stamp > _flushStamp).ToList();
        _cache.Flush();
        foreach (var script in later)
            Store(script.Text.Span, script.Stamp, script.IsKept);
    }

    /// <summary>The peer may have reached only some nodes with its last changes, so this node passes them on.</summary>
    public void Forget(IncarnationId peer)
    {
        foreach (var kind in Kinds)
        {
            foreach (var name in Names(kind))
                _links.Announce(kind, name);
        }
    }

    private static byte[] NameOf(IScript script) => Encoding.ASCII.GetBytes(script.Digest);

    private long NextStamp() => _clock = Math.Max(_clock + 1, _nowMs());

    // A script that does not compile here, for lack of memory or of the Lua library, is left out.
    private void Store(ReadOnlySpan<byte> text, long stamp, bool isKept)
    {
        if (_cache.Load(text, out _) is not { } script)
            return;
        script.Stamp = Math.Max(script.Stamp, stamp);
        if (isKept)
            _cache.Keep(script);
    }
}
