namespace KvStore.Commands.Tests.Differential;

/// <summary>Makes commands that Redis 7.0 lacks. They are compared with Redis 8.</summary>
internal abstract class Redis8Generator(Random random) : CommandGenerator(random)
{
    public override bool ExchangesDumps => false;
}
