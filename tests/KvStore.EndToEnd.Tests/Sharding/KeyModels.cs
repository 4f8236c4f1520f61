namespace KvStore.EndToEnd.Tests.Sharding;

/// <summary>Sends a command, and returns its reply as text. The elements of an array are joined by commas.</summary>
internal delegate Task<string?> Send(params string[] command);

/// <summary>The expected contents of a key that one caller uses, a command at a time.</summary>
internal abstract class KeyModel(string key)
{
    public string Key => key;

    public abstract bool Exists { get; }

    /// <summary>The recent commands and their replies, for the message of a failure.</summary>
    public Queue<string> History { get; } = new();

    public abstract Task WriteAsync(Send send, Random random);

    public abstract Task CheckAsync(Send send);

    /// <summary>Notes that the last write may have been applied, or may be at any later time.</summary>
    public abstract void OnUnknownOutcome();
}

/// <summary>A string, or one field of a hash, that is set to unique values and deleted.</summary>
internal sealed class RegisterModel(string key, string? field = null) : KeyModel(key)
{
    private readonly List<string?> _uncertain = [];
    private string? _value;
    private string? _lastSent;
    private int _writes;

    public override bool Exists => _value is not null;

    public override async Task WriteAsync(Send send, Random random)
    {
        _lastSent = random.Next(3) == 0 ? null : $"v{++_writes}";
        await send(_lastSent is null ? Command("DEL") : [.. Command("SET"), _lastSent]);
        _value = _lastSent;
    }

    public override async Task CheckAsync(Send send)
    {
        var found = await send(Command("GET"));
        if (found != _value && _uncertain.Remove(found))
            _value = found;
        found.ShouldBe(_value);
    }

    public override void OnUnknownOutcome() => _uncertain.Add(_lastSent);

    private string[] Command(string name) => field is null ? [name, Key] : ["H" + name, Key, field];
}

/// <summary>A counter, which may exceed its acknowledged increments only by those with an unknown outcome.</summary>
internal sealed class CounterModel(string key) : KeyModel(key)
{
    private long _value;
    private long _uncertain;

    public override bool Exists => _value > 0;

    public override async Task WriteAsync(Send send, Random random)
    {
        var found = long.Parse((await send("INCR", Key))!);
        _value++;
        Observe(found);
    }

    public override async Task CheckAsync(Send send) => Observe(long.Parse(await send("GET", Key) ?? "0"));

    public override void OnUnknownOutcome() => _uncertain++;

    private void Observe(long found)
    {
        found.ShouldBeInRange(_value, _value + _uncertain);
        (_value, _uncertain) = (found, _uncertain - (found - _value));
    }
}

/// <summary>A list that delivers each element once and in order.</summary>
internal sealed class QueueModel(string key) : KeyModel(key)
{
    private readonly Queue<string> _elements = new();
    private int _pushes;

    public override bool Exists => _elements.Count > 0;

    public override async Task WriteAsync(Send send, Random random)
    {
        if (random.Next(5) < 2)
        {
            (await send("LPOP", Key)).ShouldBe(_elements.TryDequeue(out var first) ? first : null);
            return;
        }
        _elements.Enqueue($"e{++_pushes}");
        (await send("RPUSH", Key, $"e{_pushes}")).ShouldBe($"{_elements.Count}");
    }

    public override async Task CheckAsync(Send send) =>
        (await send("LRANGE", Key, "0", "-1")).ShouldBe(string.Join(',', _elements));

    public override void OnUnknownOutcome() =>
        throw new NotSupportedException("Lists have no level that survives the failure of a leader.");
}
