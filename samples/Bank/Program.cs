using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Bank;
using KvStore.AkkaPersistence;

var builder = WebApplication.CreateBuilder(args);
builder.AddKvStoreNode();
builder.Services.AddAkka("bank", BankCluster.Configure);

var app = builder.Build();
app.MapGet("/accounts/{name}", (string name) => AskAsync(new GetBalance(name)));
app.MapPost("/accounts/{name}/deposits", (string name, uint amount, string reference) =>
    AskAsync(new Deposit(name, amount, reference)));
app.MapPost("/accounts/{name}/compact", (string name) => AskAsync(new Compact(name)));
app.MapGet("/accounts/{name}/deposits", (string name, ActorSystem system) => PersistenceQuery.Get(system)
    .ReadJournalFor<KvStoreReadJournal>(KvStoreReadJournal.Identifier)
    .CurrentEventsByPersistenceId(Account.PersistenceIdOf(name), 0, long.MaxValue)
    .Select(envelope => envelope.Event)
    .RunAsAsyncEnumerable(system.Materializer()));
app.MapGet("/members", (ActorSystem system) =>
    Cluster.Get(system).State.Members.Select(member => $"{member.Address.HostPort()} {member.Status}"));
await app.RunAsync();

async Task<IResult> AskAsync(AccountCommand command)
{
    var accounts = await app.Services.GetRequiredService<ActorRegistry>().GetAsync<Account>();
    try
    {
        return Results.Ok(await accounts.Ask<Balance>(command, TimeSpan.FromSeconds(3)));
    }
    catch (AskTimeoutException)
    {
        return Results.Problem("The account did not answer in time. A deposit may still be stored.", statusCode: 504);
    }
}
