using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>
/// The prefixes of BCAST mode. Changed keys are collected and sent together, so that a write of many members of a
/// collection names its key once.
/// </summary>
internal sealed class Broadcasts
{
    /// <summary>A write of more keys than this, such as FLUSHDB, is reported in several messages.</summary>
    private const int MaxPendingKeys = 256;

    private readonly Dictionary<byte[], List<Tracker>> _listeners = new(BytesComparer.Instance);

    // The changed keys, each with the tracking connection that made all of its changes, if there is one.
    private readonly Dictionary<byte[], Tracker?> _pending = new(BytesComparer.Instance);
    private readonly List<byte[]> _matching = [];

    public int Prefixes => _listeners.Count;

    public void Add(Tracker listener, byte[] prefix)
    {
        if (!_listeners.TryGetValue(prefix, out var listeners))
            _listeners.Add(prefix, listeners = []);
        if (listeners.Contains(listener))
            return;
        listeners.Add(listener);
        listener.State.Prefixes.Add(prefix);
    }

    public void Remove(Tracker listener)
    {
        foreach (var prefix in listener.State.Prefixes)
        {
            var listeners = _listeners[prefix];
            listeners.Remove(listener);
            if (listeners.Count == 0)
                _listeners.Remove(prefix);
        }
    }

    public void NoteChange(ReadOnlySpan<byte> key, Tracker? writer)
    {
        if (_listeners.Count == 0)
            return;
        var pending = _pending.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (pending.TryGetValue(key, out var earlier))
            writer = earlier == writer ? writer : null;
        else if (_pending.Count == MaxPendingKeys)
            Flush();
        pending[key] = writer;
    }

    /// <summary>Sends the collected keys, in one message for each prefix.</summary>
    public void Flush()
    {
        if (_pending.Count == 0)
            return;
        foreach (var (prefix, listeners) in _listeners)
        {
            _matching.Clear();
            foreach (var key in _pending.Keys)
            {
                if (key.AsSpan().StartsWith(prefix))
                    _matching.Add(key);
            }
            if (_matching.Count > 0)
                listeners.ForEach(SendMatching);
        }
        _pending.Clear();
    }

    /// <summary>Sends keys that were held to one listener, in one message for each prefix.</summary>
    public static void Send(Tracker listener, List<byte[]> keys)
    {
        foreach (var prefix in listener.State.Prefixes)
        {
            if (keys.FindAll(key => key.AsSpan().StartsWith(prefix)) is { Count: > 0 } matching)
                listener.Invalidate(matching);
        }
    }

    /// <summary>Passes a change to a listener that holds its changes, and so is left out by the flush.</summary>
    public static void Hold(Tracker listener, ReadOnlySpan<byte> key, VersionStamp version)
    {
        foreach (var prefix in listener.State.Prefixes)
        {
            if (key.StartsWith(prefix) && listener.Held!.Covers(key) && !listener.Held.TryAdd(key, version))
                listener.Invalidate([key.ToArray()]);
        }
    }

    private void SendMatching(Tracker listener)
    {
        var keys = listener is { State.SkipsOwnWrites: false, Held: null }
            ? _matching
            : _matching.FindAll(key => !listener.Skips(_pending[key]) && listener.Held?.Covers(key) != true);
        if (keys.Count > 0)
            listener.Invalidate(keys);
    }
}
