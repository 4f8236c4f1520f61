namespace KvStore.Commands.Execution;

/// <summary>Which database a command uses besides the selected one. A confined user needs both.</summary>
internal enum DatabaseUse : byte
{
    None,

    /// <summary>Database 0, which the indexes cover.</summary>
    Zero,

    FirstArgument,
    SecondArgument,
    BothArguments,

    /// <summary>The one after its last option DB.</summary>
    Option,

    /// <summary>That of the storage key after its subcommand.</summary>
    StorageKey,
}
