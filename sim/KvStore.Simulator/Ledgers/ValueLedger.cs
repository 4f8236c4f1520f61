using System.Globalization;
using KvStore.Simulator.Clients;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// Who wrote which value: by the number in it the operation, and by the operation, once it is known, the mutation that
/// it became.
/// </summary>
internal sealed class ValueLedger(ClientHistory history)
{
    private readonly Dictionary<long, ClientOperation> _writers = [];
    private readonly Dictionary<long, Written> _mutations = [];
    private readonly Dictionary<long, Written> _repeats = [];
    private readonly Dictionary<string, long> _counted = [with(StringComparer.Ordinal)];
    private readonly HashSet<string> _keys = [with(StringComparer.Ordinal)];
    private int _seen;

    /// <summary>The operation that was to write this value; null where there was none.</summary>
    public ClientOperation? WriterOf(long number)
    {
        CatchUp();
        return _writers.GetValueOrDefault(number);
    }

    /// <summary>The mutation that brought this value; null where none has come to light.</summary>
    public Written? MutationOf(long number) => _mutations.GetValueOrDefault(number);

    /// <summary>The same for the last attempt of a repeated write. Only that one can have been answered.</summary>
    public Written? AnsweredMutationOf(long number) => _repeats.GetValueOrDefault(number) ?? MutationOf(number);

    /// <summary>Notes that a write has run again, because its first node did not answer.</summary>
    public void AddRepeat(long number, Written written) => _repeats[number] = written;

    /// <summary>Notes that a successor has run a write, because the first run is beyond a boundary.</summary>
    public void Replace(long number, Written written) => _mutations[number] = written;

    /// <summary>By how much all that has been called could have moved a counter, in either direction.</summary>
    public long CountedOn(string key)
    {
        CatchUp();
        return _counted.GetValueOrDefault(key);
    }

    /// <summary>True when a client has sent a command that could make this key.</summary>
    public bool IsKey(string key)
    {
        CatchUp();
        return _keys.Contains(key);
    }

    /// <summary>
    /// Takes down a mutation. The first of a value is its writer's: a renewal may write the same value again.
    /// </summary>
    public void Add(Written written)
    {
        if (!written.Rule.Exists && ValueText.LastNumber(written.Value) is { } number)
            _mutations.TryAdd(number, written);
    }

    private void CatchUp()
    {
        for (; _seen < history.Operations.Count; _seen++)
        {
            var operation = history.Operations[_seen];
            foreach (var (key, value) in Writes.Of(operation))
            {
                _keys.Add(Covering.KeyOf(key));
                if (ValueText.LastNumber(value) is { } number)
                    _writers.TryAdd(number, operation);
                else
                    Count(key, value);
            }
            if (operation.Command == "SETRANGE")
                _keys.Add(operation.Arguments[1]);
            if (operation.Command is "INCR" or "DECR" or "INCRBY" or "DECRBY" && operation.Arguments.Length > 1)
                Count(operation.Arguments[1], operation.Arguments.ElementAtOrDefault(2) ?? "1");
            else if (operation.Arguments is ["HINCRBY", var hash, var field, var step])
                Count(Covering.NameOfField(hash, field), step);
        }
    }

    private void Count(string key, string by)
    {
        if (!int.TryParse(by, CultureInfo.InvariantCulture, out var amount))
            return;
        _counted[key] = _counted.GetValueOrDefault(key) + Math.Abs((long)amount);
        _keys.Add(key);
    }
}
