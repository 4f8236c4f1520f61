using KvStore.Serving.Sessions;

namespace KvStore.Serving.Users;

/// <summary>
/// The last things that users were refused, newest first. What is refused again within a minute counts up an entry, so
/// that one client that tries on does not push out all others.
/// </summary>
internal sealed class AccessLog
{
    private const long SameMs = 60_000;

    // A key, and the name that a stranger claims, may be as long as a message; the log is for people.
    private const int MaxNameLength = 256;

    private readonly List<AccessLogEntry> _entries = [];
    private long _nextId;

    public IReadOnlyList<AccessLogEntry> Entries => _entries;

    /// <summary>A lower limit takes effect with the next entry, as in Redis.</summary>
    public int MaxEntries { get; set; } = 128;

    public void Clear() => _entries.Clear();

    public void Add(Refusal refusal, string context, string user, string client, long nowMs)
    {
        if (refusal.Name.Length > MaxNameLength)
            refusal = refusal with { Name = refusal.Name[..MaxNameLength] };
        (user, client) = (Shorten(user), Shorten(client));
        var at = _entries.FindIndex(e => nowMs - e.AtMs < SameMs
            && e.Refusal.Kind == refusal.Kind
            && e.Refusal.Name.AsSpan().SequenceEqual(refusal.Name)
            && e.Context == context
            && e.User == user);
        var entry = at < 0 ? new(refusal, context, user) { Id = _nextId++, CreatedAtMs = nowMs } : _entries[at];
        if (at >= 0)
        {
            entry.Count++;
            _entries.RemoveAt(at);
        }
        (entry.AtMs, entry.Client) = (nowMs, client);
        _entries.Insert(0, entry);
        if (_entries.Count > MaxEntries)
            _entries.RemoveRange(MaxEntries, _entries.Count - MaxEntries);
    }

    private static string Shorten(string text) => text.Length > MaxNameLength ? text[..MaxNameLength] : text;
}
