using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Sql;
using KvStore.AkkaPersistence;
using KvStore.Persistence.Bench;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// bench/persistence starts the servers, and passes their connection strings.
const int WarmUpRounds = 2;
// One writer makes the largest batches, and the plugin documents the inline mode as its fastest for tags.
const string Tuning = "parallelism = 1, tagtable-asqueryable-insert-mode = inline";
var (nodes, postgres, rounds, seconds) = (args[0], args[1], int.Parse(args[2]), double.Parse(args[3]));

(string Name, IHost Host)[] journals =
[
    ("KvStore, three nodes", await StartAsync(akka => akka.WithKvStorePersistence(nodes))),
    ("PostgreSQL", await StartAsync(akka => UseSql(akka, ""))),
    ("PostgreSQL, plugin tuned", await StartAsync(akka => UseSql(akka, Tuning))),
];
Case[] cases =
[
    .. from isTagged in (bool[])[false, true]
       from journal in journals
       select new Case(journal.Name, journal.Host.Services.GetRequiredService<ActorSystem>(), isTagged),
];

// The order alternates, so that no case always inherits the same server's background work.
for (var round = -WarmUpRounds; round < rounds; round++)
{
    foreach (var one in round % 2 == 0 ? cases : Enumerable.Reverse(cases))
        await one.RunAsync(TimeSpan.FromSeconds(seconds), isWarmUp: round < 0);
}

Console.WriteLine($"""
    {Case.Actors} actors, events of {Writer.EventBytes} bytes, the median of {rounds} rounds of {seconds} s

    | journal | tags | events/s | range | p50 ms | p99 ms | events checked |
    |---|---|---|---|---|---|---|
    {string.Join<Case>('\n', cases)}
    """);
await Task.WhenAll(journals.Select(static journal => journal.Host.StopAsync()));

void UseSql(AkkaConfigurationBuilder akka, string tuning) => akka
    .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append)
    .AddHocon($$"""
        akka.persistence.snapshot-store.plugin = akka.persistence.no-snapshot-store
        akka.persistence.journal.plugin = akka.persistence.journal.sql
        akka.persistence.journal.sql {
          connection-string = "{{postgres}}"
          provider-name = "PostgreSQL.15"
          {{tuning}}
        }
        """, HoconAddMode.Prepend);

static async Task<IHost> StartAsync(Action<AkkaConfigurationBuilder> configure)
{
    var builder = Host.CreateEmptyApplicationBuilder(settings: null);
    builder.Services.AddAkka("bench", akka =>
        configure(akka.AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)));
    var host = builder.Build();
    await host.StartAsync();
    return host;
}
