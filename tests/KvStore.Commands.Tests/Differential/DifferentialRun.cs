using System.Globalization;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Differential;

/// <summary>One seeded sequence of commands, sent to Redis and to a store. Fails at the first difference.</summary>
internal sealed class DifferentialRun(
    RedisProcess redis, Type generator, int seed, string protocol, Interpreters lua, bool isCold = false) : IDisposable
{
    private const int ShownCommands = 25;
    private const int StepsBetweenAudits = 20;

    private readonly TestStore _store = new(settings: isCold ? ColdFolder.AllCold : null, scripts: lua.Create());
    private readonly Random _random = new(seed);
    private readonly List<string[]> _sent = [];
    private EventComparison? _events;

    /// <summary>Takes the commands in place of a single store.</summary>
    public TestClient? Client { get; init; }

    public void Run(int steps, bool comparesEvents)
    {
        var family = (CommandGenerator)Activator.CreateInstance(generator, _random)!;
        var keys = new KeyGenerator(_random);
        redis.Call("FLUSHALL");
        redis.Call("FUNCTION", "FLUSH");
        redis.Call("HELLO", protocol);
        Call("HELLO", protocol);
        _events = comparesEvents ? new(_store, redis) : null;
        for (var i = 1; i <= steps; i++)
        {
            var step = _random.Next(100) switch
            {
                < 12 => keys.Next(),
                < 22 when family.Next() is { KeepsArguments: false } valid => keys.Damage(valid),
                _ => family.Next(),
            };
            Compare(step);
            _store.Folder?.StepSnapshot();
            if (i % StepsBetweenAudits == 0)
                Audit(family, CommandGenerator.Keys[_random.Next(CommandGenerator.Keys.Count)]);
        }
        foreach (var key in CommandGenerator.Keys)
            Audit(family, key);
        _store.Replica.Cold.Counters.FailedReads.ShouldBe(0);
    }

    public void Dispose()
    {
        _events?.Dispose();
        _store.Dispose();
    }

    private void Audit(CommandGenerator family, string key)
    {
        Compare(new("TYPE", key));
        Compare(new("PEXPIRETIME", key));
        Compare(family.ReadAll(key));
        if (!family.ExchangesDumps || Call("DUMP", key).Text is not { } ours)
            return;
        var theirs = redis.Call("DUMP", key).Text!;
        _sent.Add(["RESTORE", "restored", "0", $"(the other server's DUMP of {key})"]);
        Check(Call("RESTORE", "restored", "0", theirs), redis.Call("RESTORE", "restored", "0", ours));
        Compare(family.ReadAll("restored"));
        Compare(new("DEL", "restored"));
    }

    private void Compare(Step step)
    {
        if (step.OnlyIf?.Invoke(redis) == false)
            return;
        // In a small list, Redis 7.4 cuts this index to 32 bits and overwrites another element.
        if (step.Arguments is ["LSET", _, var index, _]
            && long.TryParse(index, CultureInfo.InvariantCulture, out var at) && at is < int.MinValue or > int.MaxValue)
            return;
        // This is how an import repeats what Redis 7.0 has accepted.
        if (step.Arguments is ["XSETID", .., "MAXDELETEDID", "0" or "0-0"])
            return;
        _sent.Add(step.Arguments);
        var theirs = step.Replay is null ? Send(step, redis.Call) : null;
        if (theirs is { IsError: true } && IsNewRefusal(step.Arguments, theirs.Text!))
            return;
        var ours = Send(step, Call);
        if (!ours.IsError && step.Replay?.Invoke(step.Arguments, ours) is { } replay)
        {
            _sent.Add(["(to Redis instead)", .. replay.Arguments]);
            Check(replay.Expected, redis.Call(replay.Arguments));
            // Another command has other events.
            _events?.Take();
            return;
        }
        theirs ??= Send(step, redis.Call);
        if (step.Arguments is ["XINFO", _, var key, ..])
            theirs = StreamCounters.WithTrueLag(theirs, key, redis);
        // Redis chooses one error of XADD by a stale errno, which a subscriber's traffic changes.
        if ((_events is null && !step.IgnoresErrorText) || !ours.IsError || !theirs.IsError)
            Check(ours.IsError ? ours : step.Normalize(ours), theirs.IsError ? theirs : step.Normalize(theirs));
        if (_events?.Take() is { } events)
            Check(events.Ours, events.Theirs);
        if (step.Arguments is not ["XREADGROUP", ..])
            return;
        StreamCounters.CorrectEntriesRead(Call, redis);
        _events?.Take();
    }

    // Redis 7.0 and earlier releases of the store accepted these, so the store still does.
    private bool IsNewRefusal(string[] arguments, string error) => arguments switch
    {
        _ when error == "ERR timeout is out of range" => true,
        ["LPOS", ..] => arguments.Contains("-9223372036854775808", StringComparer.Ordinal),
        ["BITCOUNT", _, ['-', ..], ['-', ..], _] when error == "ERR syntax error" => true,
        ["BITCOUNT" or "BITPOS", var key, ..] =>
            error.StartsWith("ERR", StringComparison.Ordinal) && redis.Call("TYPE", key).Text != "string",
        _ => false,
    };

    private static RespValue Send(Step step, Func<string[], RespValue> call)
    {
        if (!step.InTransaction)
            return call(step.Arguments);
        call(["MULTI"]);
        var queued = call(step.Arguments);
        var executed = call(["EXEC"]);
        return queued.IsError ? queued : executed.Items![0];
    }

    private RespValue Call(params string[] arguments)
    {
        using var replies = new StringReader(
            Client?.BeginRaw(TestStore.Encode(arguments)).AwaitRaw() ?? _store.Resp(arguments));
        if (replies.Peek() < 0)
            Fail("The store did not reply.");
        var reply = RespValue.Read(replies);
        if (replies.Peek() >= 0)
            Fail($"The store sent more than one reply: {reply}, then {RespValue.Quote(replies.ReadToEnd())}");
        return reply;
    }

    private void Check(RespValue ours, RespValue theirs)
    {
        if (ours.ToString() != theirs.ToString())
            Fail($"KvStore: {ours}\nRedis:   {theirs}");
    }

    private void Fail(string difference)
    {
        var tail = _sent.TakeLast(ShownCommands)
            .Select(static command => $"  {command[0]} {string.Join(' ', command.Skip(1).Select(RespValue.Quote))}");
        Assert.Fail(string.Join('\n', [
            $"{generator.Name}, seed {seed}, RESP{protocol}, command {_sent.Count}:",
            .. tail,
            difference,
            .. _store.ServerInfo.Failures]));
    }
}
