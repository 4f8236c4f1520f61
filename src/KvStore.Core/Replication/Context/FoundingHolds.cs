namespace KvStore.Core.Replication.Context;

/// <summary>An operator's consent to a loss.</summary>
internal enum Consent
{
    None,
    Asked,
    Given,
}

/// <summary>The reasons why a replica without a complete keyspace must not found a database yet.</summary>
internal sealed class FoundingHolds
{
    /// <summary>The address of a node outside the cluster that has a complete copy. Written by the owner.</summary>
    public string? OutsideCopy { get; set; }

    /// <summary>Names the seeds that may have the data. Written by the owner.</summary>
    public string? SeedObstacle { get; set; }

    /// <summary>The node whose database an operator has chosen over this replica's, until it has loaded.</summary>
    public string? ChosenCopy { get; private set; }

    /// <summary>Whether it may found a database on a part of a load.</summary>
    public Consent PartConsent { get; private set; }

    public void OnChosen(string node) => ChosenCopy = node;

    public void AskForConsent(bool isAsked)
    {
        if (PartConsent != Consent.Given)
            PartConsent = isAsked ? Consent.Asked : Consent.None;
    }

    public void AcceptPart() => PartConsent = Consent.Given;

    public void OnComplete() => ChosenCopy = null;

    /// <summary>The consent was for one part, which is now served or replaced.</summary>
    public void EndConsent() => PartConsent = Consent.None;
}
