namespace KvStore.Crossing.Tests.Operations;

/// <summary>One line of a plan. It begins and ends with a settled cluster.</summary>
internal abstract record Operation
{
    /// <summary>The names of the features that it uses.</summary>
    public virtual IEnumerable<string> Features => [GetType().Name];

    public abstract void Run(Trial trial);

    public sealed override string ToString() => Describe();

    protected abstract string Describe();
}

/// <summary>Compares every node's data with the oracles'.</summary>
internal sealed record Audit : Operation
{
    public override IEnumerable<string> Features => [];

    public override void Run(Trial trial) => trial.Data.Audit();

    protected override string Describe() => "compare all data of all nodes";
}
