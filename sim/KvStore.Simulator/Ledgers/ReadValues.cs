using System.Text;
using KvStore.Client;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// Until when each value of a key may be read, by the clock of the node that is asked: until the latest deadline that
/// it was written with, or that an expiry entry gave it.
/// </summary>
internal sealed class ReadValues
{
    private readonly Dictionary<(string Key, string Value), List<Written>> _writes = [];
    private readonly List<(string Name, ExpiryRule Rule)> _rules = [];

    /// <summary>Takes in what was accepted.</summary>
    public void Add(Written written)
    {
        if (written.Kind != RecordKind.Value)
            return;
        if (written.Rule.Exists)
        {
            _rules.Add((written.Key, written.Rule));
            return;
        }
        _writes.TryAdd((written.Key, written.Value), []);
        _writes[(written.Key, written.Value)].Add(written);
    }

    /// <summary>True when the value was ever accepted for the key.</summary>
    public bool Knows(string key, string value) => _writes.ContainsKey((key, value));

    /// <summary>
    /// What is wrong with a read; null when nothing is, or no client is known to have written the value.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">What was read.</param>
    /// <param name="clockMs">The earliest that the clock of the node can have shown.</param>
    public string? Judge(string key, string value, long clockMs) =>
        _writes.TryGetValue((key, value), out var writes) && writes.Max(UntilMs) is var untilMs && untilMs <= clockMs
            ? $"{key} was read as {value}, which had expired at {untilMs}, and the clock of the node showed {clockMs} at least"
            : null;

    /// <summary>The keys and values that a command has read.</summary>
    public static IEnumerable<(string Key, string Value)> Of(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Reply: { } reply })
            return [];
        return operation.Command switch
        {
            "GET" or "GETDEL" when reply.Kind == ReplyKind.Bulk =>
                [(operation.Arguments[1], Encoding.UTF8.GetString(reply.Bytes.Span))],
            "MGET" => operation.Arguments.Skip(1).Zip(reply.Items)
                .Where(static pair => pair.Second.Kind == ReplyKind.Bulk)
                .Select(static pair => (pair.First, Encoding.UTF8.GetString(pair.Second.Bytes.Span))),
            _ => [],
        };
    }

    private long UntilMs(Written written)
    {
        if (written.ExpiresAtMs == 0)
            return long.MaxValue;
        var name = Covering.ExpiryOf(written.Key);
        return _rules.Where(expiry => expiry.Name == name)
            .Select(expiry => expiry.Rule.DeadlineOf(written.Version, written.ExpiresAtMs))
            .Append(written.ExpiresAtMs)
            .Max(static deadlineMs => deadlineMs == 0 ? long.MaxValue : deadlineMs);
    }
}
