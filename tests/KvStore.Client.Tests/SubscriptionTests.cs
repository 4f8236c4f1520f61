namespace KvStore.Client.Tests;

public sealed class SubscriptionTests
{
    [Fact]
    public async Task Messages_come_in_order_to_all_subscribers_of_their_channel_or_pattern()
    {
        using var node = new FakeNode(Confirm);
        await using var client = new KvClient($"{node.Endpoint}");
        await using var one = await client.SubscribeAsync("news");
        await using var two = await client.SubscribeAsync("news");
        await using var all = await client.SubscribePatternAsync("n*");
        node.Push(Message("news", "first") + Message("other", "not for them") + Message("news", "second"));
        node.Push(">4\r\n$8\r\npmessage\r\n$2\r\nn*\r\n$4\r\nnext\r\n$5\r\nthird\r\n");
        (await TakeAsync(one, 2)).ShouldBe(["news: first", "news: second"]);
        (await TakeAsync(two, 2)).ShouldBe(["news: first", "news: second"]);
        (await TakeAsync(all, 1)).ShouldBe(["next: third"]);
    }

    [Fact]
    public async Task A_subscription_survives_the_loss_of_its_node()
    {
        using var first = new FakeNode(Confirm);
        using var second = new FakeNode(request => Confirm(request) + Message("news", "from the second"));
        await using var client = new KvClient($"{first.Endpoint}, {second.Endpoint}, prefersLeader=false");
        await using var news = await client.SubscribeAsync("news");
        first.Dispose();
        (await TakeAsync(news, 1)).ShouldBe(["news: from the second"]);
        second.Received.ShouldBe(["SUBSCRIBE news"]);
    }

    [Fact]
    public async Task The_last_subscriber_of_a_channel_tells_the_node_that_it_goes()
    {
        using var node = new FakeNode(Confirm);
        await using var client = new KvClient($"{node.Endpoint}");
        var one = await client.SubscribeAsync("news");
        var two = await client.SubscribeAsync("news");
        await one.DisposeAsync();
        await two.DisposeAsync();
        await using var next = await client.SubscribeAsync("next");
        node.Received.ShouldBe(["SUBSCRIBE news", "SUBSCRIBE news", "UNSUBSCRIBE news", "SUBSCRIBE next"]);
        (await TakeAsync(one, 1)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_subscription_whose_reader_is_too_slow_ends_and_says_so()
    {
        using var node = new FakeNode(Confirm);
        await using var client = new KvClient(new KvClientOptions { Endpoints = [node.Endpoint], MaxMessages = 2 });
        await using var slow = await client.SubscribeAsync("news");
        node.Push(string.Concat(Enumerable.Range(0, 3).Select(static i => Message("news", $"{i}"))));
        // Its confirmation comes behind the messages, so all of them have arrived before the first is read.
        await using var later = await client.SubscribeAsync("later");
        (await Should.ThrowAsync<KvSlowReaderException>(() => TakeAsync(slow, 3)))
            .Message.ShouldBe("the reader of news fell 2 messages behind");
    }

    [Fact]
    public async Task A_channel_that_is_refused_is_an_error_of_its_subscriber_alone()
    {
        using var node = new FakeNode(static request =>
            request.EndsWith("secret", StringComparison.Ordinal) ? "-NOPERM no access\r\n" : Confirm(request));
        await using var client = new KvClient($"{node.Endpoint}");
        await using var news = await client.SubscribeAsync("news");
        (await Should.ThrowAsync<KvErrorException>(() => client.SubscribeAsync("secret"))).Code.ShouldBe("NOPERM");
        node.Push(Message("news", "goes on"));
        (await TakeAsync(news, 1)).ShouldBe(["news: goes on"]);
    }

    private static string Confirm(string request) =>
        request.Split(' ') is [var verb, var name]
            ? $">3\r\n${verb.Length}\r\n{verb.ToLowerInvariant()}\r\n${name.Length}\r\n{name}\r\n:1\r\n"
            : "";

    private static string Message(string channel, string payload) =>
        $">3\r\n$7\r\nmessage\r\n${channel.Length}\r\n{channel}\r\n${payload.Length}\r\n{payload}\r\n";

    private static async Task<List<string>> TakeAsync(KvSubscription subscription, int count)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var messages = new List<string>();
        await foreach (var message in subscription.WithCancellation(patience.Token))
        {
            messages.Add($"{message.Channel}: {message.Payload}");
            if (messages.Count == count)
                break;
        }
        return messages;
    }
}
