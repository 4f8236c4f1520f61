using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Races;

/// <summary>A connection to a node, with parsed replies.</summary>
internal sealed class Racer(TestClient client)
{
    public bool IsWaiting => client.IsWaiting;

    public RespValue[] Call(string[][] commands)
    {
        if (commands.Length == 0)
            return [];
        Begin(commands);
        return Await();
    }

    public void Begin(string[][] commands) => client.BeginRaw(string.Concat(commands.Select(TestStore.Encode)));

    public RespValue[] Await()
    {
        using var input = new StringReader(client.AwaitRaw());
        var replies = new List<RespValue>();
        while (input.Peek() >= 0)
            replies.Add(RespValue.Read(input));
        return [.. replies];
    }
}
