using System.Globalization;
using System.Text;

namespace KvStore.Node.Tests.Polling;

/// <summary>
/// Several loops share the clients of a node: each client's replies are in order, and the store is one.
/// </summary>
public sealed class SharedLoopTests : NodeSpec
{
    private const int Clients = 12;
    private const int Rounds = 20;
    private const int Depth = 50;

    [Fact]
    public async Task Clients_on_several_loops_see_one_store_and_their_replies_in_order()
    {
        await using var node = await StartNodeAsync("kv.gateway.loops = 3");
        var counted = await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => CountAsync(node)));

        var all = counted.SelectMany(static numbers => numbers).Order().ToArray();
        all.ShouldBe(Enumerable.Range(1, Clients * Rounds * Depth), "every INCR is a step of one counter");
        foreach (var numbers in counted)
            numbers.ShouldBeInOrder();
    }

    private static async Task<List<int>> CountAsync(NodeFixture node)
    {
        using var client = await node.ConnectAsync();
        var stream = client.GetStream();
        using var reader = new StreamReader(stream, Encoding.Latin1);
        var request = Encoding.Latin1.GetBytes(string.Concat(Enumerable.Repeat("INCR counter\n", Depth)));
        var numbers = new List<int>();
        for (var round = 0; round < Rounds; round++)
        {
            await stream.WriteAsync(request);
            for (var i = 0; i < Depth; i++)
            {
                var line = await reader.ReadLineAsync().WaitAsync(NodeFixture.Patience);
                numbers.Add(int.Parse(line!, CultureInfo.InvariantCulture));
            }
        }
        return numbers;
    }
}
