using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Differential;

/// <summary>Subscribes to the keyspace events of a store and of Redis, and reads what each has published.</summary>
internal sealed class EventComparison : IDisposable
{
    private const string Classes = "EAn";
    private const string Pattern = "__keyevent@*";

    private readonly ClientSession _listener = TestStore.Connect(9);
    private readonly RedisConnection _subscriber;

    public EventComparison(TestStore store, RedisProcess redis)
    {
        store.Notify(Classes);
        store.SendAs(_listener, TestStore.Encode("PSUBSCRIBE", Pattern));
        redis.Call("CONFIG", "SET", "notify-keyspace-events", Classes);
        _subscriber = redis.Connect();
        _subscriber.Call("PSUBSCRIBE", Pattern);
    }

    /// <summary>The events since the last call, each as its channel and key.</summary>
    public (RespValue Ours, RespValue Theirs) Take()
    {
        List<RespValue> ours = [], theirs = [];
        using var pushed = new StringReader(((TestPushes)_listener.Pushes!).Take());
        while (pushed.Peek() >= 0)
            ours.AddRange(RespValue.Read(pushed).Items!.Skip(2));
        // The reply to PING follows all events of the commands that Redis has already answered.
        for (var next = _subscriber.Call("PING"); next.Items![0].Text != "pong"; next = _subscriber.Read())
            theirs.AddRange(next.Items.Skip(2));
        return (new('*', Items: ours), new('*', Items: theirs));
    }

    public void Dispose() => _subscriber.Dispose();
}
