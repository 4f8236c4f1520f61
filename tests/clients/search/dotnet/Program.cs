// SearchClients Redis.OM|NRedisStack WRITE_PORT QUERY_PORT: checks one library, and prints ok.
using NRedisStack.RedisStackCommands;
using Redis.OM;
using SearchClients;
using StackExchange.Redis;

// This version of Redis.OM cannot read RESP3.
string[] protocols = args[0] == "Redis.OM" ? ["resp2"] : ["resp2", "resp3"];
foreach (var protocol in protocols)
{
    ConnectionMultiplexer Connect(string port)
        => ConnectionMultiplexer.Connect($"127.0.0.1:{port},protocol={protocol},syncTimeout=60000");

    using var writer = Connect(args[1]);
    using var reader = args[1] == args[2] ? writer : Connect(args[2]);
    if (args[0] == "Redis.OM")
    {
        RedisConnectionProvider stock = new(writer), shop = new(reader);
        new LinqQueries<HashProduct>(stock, shop).Check();
        new LinqQueries<JsonProduct>(stock, shop).Check();
        NestedQueries.Check(stock, shop);
    }
    else
    {
        new StackCommands(writer.GetDatabase(), reader.GetDatabase().FT()).Check();
    }
}

Console.WriteLine("ok");
