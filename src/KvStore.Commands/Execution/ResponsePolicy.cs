namespace KvStore.Commands.Execution;

/// <summary>How the replies of several groups become one, as in Redis Cluster's tip <c>response_policy</c>.</summary>
internal enum ResponsePolicy : byte
{
    /// <summary>OK, once all have succeeded.</summary>
    AllSucceeded,

    Sum,

    /// <summary>The smallest number.</summary>
    Minimum,

    /// <summary>One array with the elements of all.</summary>
    Concatenation,

    /// <summary>One array with a value for each key, in the order of the keys.</summary>
    ValuePerKey,

    /// <summary>A random one of those that are not null.</summary>
    AnyValue,
}
