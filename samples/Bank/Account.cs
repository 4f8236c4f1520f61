using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace Bank;

/// <summary>A message for one account. The answer is its <see cref="Balance"/>.</summary>
public abstract record AccountCommand(string Account);

public sealed record Deposit(string Account, long Amount, string Reference) : AccountCommand(Account);

public sealed record GetBalance(string Account) : AccountCommand(Account);

/// <summary>Frees the store's memory: saves a snapshot, and then deletes the events that it covers.</summary>
public sealed record Compact(string Account) : AccountCommand(Account);

/// <summary>The event that the journal stores.</summary>
public sealed record Deposited(long Amount, string Reference);

/// <summary>The state of an account, and its snapshot.</summary>
public sealed record Balance(long Total, long Deposits);

/// <summary>An event-sourced account. It acknowledges a deposit once a majority has it on disk.</summary>
public sealed class Account : ReceivePersistentActor
{
    private const int EventsPerSnapshot = 50;

    private Balance _balance = new(0, 0);
    private long _compactsThrough;

    public Account(string name)
    {
        PersistenceId = PersistenceIdOf(name);
        Recover<SnapshotOffer>(offer => _balance = (Balance)offer.Snapshot);
        Recover<Deposited>(Apply);

        Command<GetBalance>(_ => Sender.Tell(_balance));
        Command<Deposit>(deposit => Persist(new Deposited(deposit.Amount, deposit.Reference), OnStored));
        Command<Compact>(_ =>
        {
            _compactsThrough = LastSequenceNr;
            SaveSnapshot(_balance);
            Sender.Tell(_balance);
        });
        Command<SaveSnapshotSuccess>(saved => OnSaved(saved.Metadata.SequenceNr));
        Command<SaveSnapshotFailure>(failed => Log.Warning("No snapshot of {0}: {1}", name, failed.Cause.Message));
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    public static string PersistenceIdOf(string name) => $"account-{name}";

    private void Apply(Deposited deposited) => _balance = new(_balance.Total + deposited.Amount, _balance.Deposits + 1);

    private void OnStored(Deposited deposited)
    {
        Apply(deposited);
        Sender.Tell(_balance);
        if (LastSequenceNr % EventsPerSnapshot == 0)
            SaveSnapshot(_balance);
    }

    private void OnSaved(long number)
    {
        DeleteSnapshots(new(number - 1));
        if (number == _compactsThrough)
            DeleteMessages(number);
    }
}
